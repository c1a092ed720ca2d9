import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../../call/testing-manual-clock.ts';
import { defaultLimits } from '../../../limits.ts';
import { type Changes, type Entry, Journal } from '../model/journal.ts';
import type { Ending } from '../model/saga.ts';
import { Attempt } from './attempt.ts';

/** Runs code as an attempt, after one that left these entries, until it ends. */
async function attempt(
	entries: readonly Entry[],
	code: (s: Attempt) => Promise<unknown>,
	isCompensating = false,
): Promise<{ readonly ending: Ending; readonly entries: readonly Entry[] }> {
	const clock = new ManualClock();
	const written = new Map(entries.map((entry) => [entry.step, entry]));
	const write = async ({ entries }: Changes): Promise<void> => {
		for (const entry of entries) written.set(entry.step, entry);
	};
	const journal = new Journal(entries);
	const s = new Attempt({
		dependsOn: async () => true,
		journal,
		isCompensating,
		clock,
		write,
		readWaitInputs: async () => ({ nowMs: clock.wallMs(), signals: [], signalled: 0 }),
		skipped: () => {},
		within: (_, work) =>
			work({ signal: new AbortController().signal, idempotencyKey: '', write() {} }),
		send: async () => {},
		compensateChild: async () => undefined,
		effectsOf: () => ({ hasCalled: false, mayHaveEffect: false }),
		transact: async (_, work, changesOf) => {
			const changes = changesOf(await work(undefined));
			await write(changes);
			return changes;
		},
		limits: defaultLimits,
	});
	let ending: Ending | undefined;
	void s
		.run(() => {
			s.enter();
			return code(s);
		})
		.then((value) => {
			ending = value;
		});
	while (ending === undefined) {
		clock.advance(100);
		await setImmediate();
	}
	await write(journal.unwritten);
	return { ending, entries: [...written.values()] };
}

const sleep = (s: Attempt, forMs: number) => s.wait('sleep', { signals: [], forMs });

test('the journal replays outcomes in their original order, so that a race has the same winner', async () => {
	const slow = Promise.withResolvers<string>();
	const code = (s: Attempt): Promise<unknown> => {
		const steps = [s.step('slow', () => slow.promise), s.step('fast', () => 'fast')];
		return Promise.race(steps).finally(() => slow.resolve('slow'));
	};
	const first = await attempt([], code);
	assert.deepEqual(first.ending, { type: 'completed', result: 'fast' });
	assert.deepEqual((await attempt(first.entries, code)).ending, first.ending);
});

test('code that would leave a step of the journal out runs none, and names that step', async () => {
	const ran: string[] = [];
	const steps = (names: string) => async (s: Attempt) => {
		for (const name of names) await s.step(name, () => void ran.push(name));
	};
	const { entries } = await attempt([], steps('abc'));
	const changes = { renamed: 'axc', added: 'axbc', removed: 'ac', 'cut short': 'a' };
	for (const names of Object.values(changes)) {
		const { ending } = await attempt(entries, steps(names));
		assert.match(String(ending.type === 'failed' && ending.error), /journal has the step 'b'/);
	}
	assert.deepEqual(ran, ['a', 'b', 'c']);
	await attempt(entries, steps('cbada'));
	assert.deepEqual(ran.slice(3), ['d', 'a']);
});

test('a patch holds for sagas that had not passed it, in every later attempt, and code without it does not continue them', async () => {
	const code = (hasPatch: boolean, sleeps: number) => async (s: Attempt) => {
		const isPatched = hasPatch && s.patched('p', true);
		for (let count = 0; count < sleeps; count++) await sleep(s, 0);
		return [isPatched, hasPatch && s.patched('p', true)];
	};
	const resultAfter = async (...versions: readonly boolean[]): Promise<unknown> => {
		let last = await attempt([], async () => {});
		for (const [index, hasPatch] of versions.entries())
			last = await attempt(last.entries, code(hasPatch, index + 1));
		return last.ending.type === 'completed' && last.ending.result;
	};
	assert.deepEqual(await resultAfter(true, true), [true, true]);
	assert.deepEqual(await resultAfter(false, true, true), [false, false]);
	assert.equal(await resultAfter(true, false), false);
	assert.deepEqual(await resultAfter(true, false, true), [true, true]);
});

test('an attempt ends when all that is left is to wait, and not before', async () => {
	const { ending, entries } = await attempt([], (s) =>
		Promise.all([sleep(s, 5_000), sleep(s, 9_000), s.step('a', () => setImmediate())]),
	);
	assert.equal(ending.type, 'waits');
	const [short, long] = entries.filter(({ state }) => state === 'waits');
	assert.equal(ending.type === 'waits' && ending.untilMs, Number(short?.value));
	assert.equal(Number(long?.value) - Number(short?.value), 4_000);
	assert.equal(entries.find(({ step }) => step === 'a')?.state, 'done');
});

test('a failure of a step weighs more than a rejection: its outcome is unknown', async () => {
	const { ending } = await attempt([], (s) =>
		Promise.all([
			s.step('unknown', async () => {
				await setImmediate();
				throw new Error('the connection broke');
			}),
			Promise.reject(Object.assign(new Error(), { '~flotilla': 'declared-error' })),
		]),
	);
	assert.equal(ending.type, 'failed');
});

test('compensating finds the steps again, begins none, and says which one is missing', async () => {
	const ran: string[] = [];
	const step = (s: Attempt, name: string): Promise<unknown> =>
		s.step(name, () => void ran.push(name), {
			compensate: () => void ran.push(`compensate ${name}`),
		});
	const { entries } = await attempt([], (s) => Promise.all([step(s, 'a'), step(s, 'b')]));
	ran.length = 0;
	const compensated = await attempt(
		entries,
		async (s) => [await step(s, 'a'), await step(s, 'b'), await step(s, 'c')],
		true,
	);
	assert.deepEqual(
		[compensated.ending.type, ran],
		['compensated', ['compensate b', 'compensate a']],
	);
	const { ending } = await attempt(entries, (s) => step(s, 'b'), true);
	assert.match(String(ending.type === 'failed' && ending.error), /'a'/);
});
