import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeclaredError } from '../../../contract/declared-error.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { defaultLimits } from '../../../limits.ts';
import { type Entry, Journal } from './journal.ts';
import { type Decision, decide as decideWith, type Ending, type Progress } from './saga.ts';

const decide = (progress: Progress, journal: Journal, ending: Ending): Decision =>
	decideWith(progress, journal, ending, { limits: defaultLimits, random: () => 0.5 });

const fresh: Progress = {
	operation: 'trips@1/book',
	rejection: undefined,
	attempts: 0,
	counted: 0,
};
const declined = new DeclaredError('trips@1/book', 'declined', 7);
const unavailable = new FlotillaError('FLOTILLA_CONNECTION_LOST', 'The seats are unavailable.');

const entry = (step: string, state: Entry['state'], number: number): Entry => ({
	step,
	state,
	number,
	value: '',
	isCompensable: true,
});

/** Decides again and again after the same ending, until there is something else than another attempt. */
function decideOften(progress: Progress, ending: Ending): { last: Decision; attempts: number } {
	let now = progress;
	for (let attempts = 1; ; attempts++) {
		const last = decide(now, new Journal(), ending);
		if (last.next !== 'retry' || attempts >= 1_000) return { last, attempts };
		now = { ...progress, attempts: last.attempts, counted: last.counted };
	}
}

test('a declared error compensates the steps, if there are any', () => {
	const rejected: Ending = { type: 'rejected', error: declined };
	const done = entry('hold', 'done', 1);
	const rejection = { code: 'declined', data: 7 };
	assert.deepEqual(decide(fresh, new Journal([done]), rejected), { next: 'compensate', rejection });
	assert.deepEqual(decide(fresh, new Journal(), rejected), { next: 'reject', rejection });
});

test('a bug fails a saga when its attempts are used up, and an unavailable service never does', () => {
	const bug = decideOften(fresh, { type: 'failed', error: new TypeError('x is undefined') });
	assert.deepEqual([bug.last.next, bug.attempts], ['fail', defaultLimits.sagaStepAttempts]);
	const { attempts } = decideOften(fresh, { type: 'failed', error: unavailable });
	assert.equal(attempts, 1_000);
});

test('a limit of one saga or CRDT is no outage, so it counts against the attempts', () => {
	const details = { isOfOneItem: true };
	for (const code of ['FLOTILLA_OVERLOADED', 'FLOTILLA_CRDT_FULL'] as const) {
		const error = new FlotillaError(code, 'It is full.', { details });
		const retry = { maxAttempts: 3 };
		assert.equal(decideOften(fresh, { type: 'failed', error, retry }).attempts, 3);
	}
});

test('a step that has called a terminated saga fails at once', () => {
	const error = new FlotillaError('FLOTILLA_SAGA_TERMINATED', 'An operator has decided so.');
	assert.equal(decide(fresh, new Journal(), { type: 'failed', error }).next, 'fail');
});

test('a server outside that is unreachable or busy counts only against a given maxAttempts', () => {
	const errors = [
		new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } }),
		new DOMException('too slow', 'TimeoutError'),
		Object.assign(new Error('busy'), { status: 503 }),
	];
	for (const error of errors) {
		assert.equal(decideOften(fresh, { type: 'failed', error }).attempts, 1_000);
		const compensating = { ...fresh, rejection: { reason: 'it was cancelled.' } };
		assert.equal(decideOften(compensating, { type: 'failed', error }).attempts, 1_000);
		const retry = { maxAttempts: 3 };
		assert.equal(decideOften(fresh, { type: 'failed', error, retry }).attempts, 3);
	}
});

test('changes that one transaction cannot hold are written oldest first, each signal with its entry', () => {
	const journal = new Journal();
	for (const [index, step] of ['a', 'b', 'c', 'd', 'e'].entries()) {
		journal.note({ step, state: 'done', value: 'x'.repeat(150_000), isCompensable: false });
		journal.take(index);
	}
	const writes: string[] = [];
	for (let changes = journal.overflow; changes !== undefined; changes = journal.overflow) {
		writes.push(`${changes.entries.map(({ step }) => step)} ${changes.taken}`);
		journal.written(changes);
	}
	assert.deepEqual(writes, ['a,b 0,1', 'c,d 2,3']);
	assert.deepEqual(journal.unwritten.taken, [4]);
});

test('a compensation that fails for about 45 minutes fails the saga', () => {
	const compensating = { ...fresh, rejection: { reason: 'an operator has decided so' } };
	let delaysMs = 0;
	let now: Progress = compensating;
	for (;;) {
		const decision = decide(now, new Journal(), { type: 'failed', error: new TypeError('a bug') });
		if (decision.next !== 'retry') break;
		delaysMs += decision.delayMs;
		now = { ...compensating, attempts: decision.attempts, counted: decision.counted };
	}
	assert.ok(delaysMs > 2_600_000 && delaysMs < 2_900_000, `${delaysMs}`);
});

test('progress makes former failures count no more', () => {
	const journal = new Journal();
	journal.note({ step: 'hold', state: 'done', value: '', isCompensable: true });
	const failing = { ...fresh, attempts: 499, counted: 499 };
	const failed: Ending = { type: 'failed', error: new TypeError('x is undefined') };
	assert.equal(decide(failing, journal, failed).next, 'retry');
	assert.equal(decide(failing, new Journal(), failed).next, 'fail');
});

test('steps are compensated in the reverse order of their outcomes, not of their beginnings', () => {
	const journal = new Journal();
	const note = (step: string, state: Entry['state']): Entry =>
		journal.note({ step, state, value: '', isCompensable: step !== 'look' });
	for (const step of ['a', 'b', 'look', 'c']) note(step, 'begun');
	for (const step of ['b', 'a', 'look']) note(step, 'done');
	note('c', 'rejected');
	const names = (): readonly string[] => journal.compensable.map(({ step }) => step);
	assert.deepEqual(names(), ['a', 'b']);
	note('a', 'compensated');
	assert.deepEqual(names(), ['b']);
	const changes = journal.unwritten;
	assert.deepEqual(
		changes.entries.map(({ step, state }) => `${step} ${state}`),
		['a compensated', 'b done', 'look done', 'c rejected'],
	);
	journal.written(changes);
	assert.deepEqual(journal.unwritten, { entries: [], taken: [] });
});

test('a saga has a limited number of steps', () => {
	const journal = new Journal();
	const note = (step: string): Entry =>
		journal.note({ step, state: 'begun', value: '', isCompensable: false });
	for (let count = 0; count < defaultLimits.sagaSteps; count++) note(`${count}`);
	note('0');
	assert.throws(() => note('one more'), /at most 10000 steps/);
});
