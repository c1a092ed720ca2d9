import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { defaultLimits } from '../../limits.ts';
import { Attempt } from './attempt.ts';
import { type Changes, type Entry, Journal } from './journal.ts';
import type { Ending } from './saga.ts';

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
		journal,
		isCompensating,
		clock,
		write,
		look: async () => ({ nowMs: clock.wallMs(), signals: [], signalled: 0 }),
		dropped: () => {},
		within: (_, work) => work(),
		hadNoEffect: () => false,
		transact: async (_, work, changesOf) => {
			const changes = changesOf(await work(undefined));
			await write(changes);
			return changes;
		},
		limits: defaultLimits,
	});
	let ending: Ending | undefined;
	void s
		.run(() => code(s))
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

test('steps may be renamed, added and moved between two attempts', async () => {
	const ran: string[] = [];
	const step = (s: Attempt, name: string): Promise<unknown> =>
		s.step(name, () => void ran.push(name));
	const { entries } = await attempt([], async (s) => {
		for (const name of ['a', 'b', 'c']) await step(s, name);
	});
	await attempt(entries, async (s) => {
		for (const name of ['c', 'new', 'a', 'a']) await step(s, name);
	});
	assert.deepEqual(ran, ['a', 'b', 'c', 'new', 'a']);
});

test('an attempt ends when all that is left is to wait, and not before', async () => {
	const { ending, entries } = await attempt([], (s) =>
		Promise.all([s.sleep(5_000), s.sleep(9_000), s.step('a', () => setImmediate())]),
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
