import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { defaultLimits } from '../../limits.ts';
import type { RunOutcome } from '../session/session-run.ts';
import { Contention, delayMs } from './contention.ts';

test('transactions that have not lost yet run side by side', async () => {
	const world = openWorld();
	await world.enter('a', 0);
	await world.enter('b', 0);
	assert.deepEqual(world.log, ['a', 'b']);
});

test('one that keeps losing waits for the others, runs alone, and is not overtaken', async () => {
	const world = openWorld();
	await world.enter('a', 0);
	await world.enter('b', 2);
	await world.enter('loser', 3);
	await world.enter('c', 0);
	await world.enter('d', 0);
	assert.deepEqual(world.log, ['a', 'b']);
	await world.leave();
	assert.deepEqual(world.log, ['a', 'b']);
	await world.leave();
	assert.deepEqual(world.log, ['a', 'b', 'loser']);
	await world.leave();
	assert.deepEqual(world.log, ['a', 'b', 'loser', 'c', 'd']);
});

test('two that keep losing take turns', async () => {
	const world = openWorld();
	await world.enter('first', 5);
	await world.enter('second', 5);
	assert.deepEqual(world.log, ['first']);
	await world.leave();
	assert.deepEqual(world.log, ['first', 'second']);
});

test('delays grow with the losses, within a bound', () => {
	assert.deepEqual(
		[1, 2, 3, 10, 50].map((losses) => delayMs(losses, 1)),
		[2, 4, 8, 500, 500],
	);
	assert.equal(delayMs(10, 0), 0);
});

test('one that runs alone and still loses tries again before the others', async () => {
	const contention = contentionOf(new ManualClock());
	const outcomes: RunOutcome<string>[] = [conflict(), { type: 'returned', value: 'done' }];
	const log: string[] = [];
	const alone = contention.run(3, async () => {
		log.push('alone');
		return outcomes.shift() as RunOutcome<string>;
	});
	const other = contention.run(0, async () => {
		log.push('other');
		return conflict();
	});
	assert.deepEqual(await alone, { type: 'returned', value: 'done' });
	assert.equal((await other).type, 'threw');
	assert.deepEqual(log, ['alone', 'alone', 'other']);
});

test('the others do not wait for long for one that runs alone and waits itself', async () => {
	const world = openWorld();
	await world.enter('locked out', 3);
	await world.enter('a', 0);
	await world.enter('b', 0);
	assert.deepEqual(world.log, ['locked out']);
	world.clock.advance(250);
	await new Promise(setImmediate);
	assert.deepEqual(world.log, ['locked out', 'a', 'b']);
});

test('more transactions than the limit wait for one to end', async () => {
	const world = openWorld();
	for (const name of ['a', 'b', 'c', 'd', 'e']) await world.enter(name, 0);
	assert.deepEqual(world.log, ['a', 'b', 'c']);
	await world.leave();
	assert.deepEqual(world.log, ['a', 'b', 'c', 'd']);
});

const contentionOf = (clock: ManualClock) =>
	new Contention({
		database: 'tested',
		runningMax: 3,
		clock,
		queuedMax: defaultLimits.queuedTransactions,
	});

function conflict(): RunOutcome<never> {
	const rejection = new FlotillaError('FLOTILLA_DATABASE_CONTENTION', 'It lost.');
	return { type: 'threw', error: rejection, rejection };
}

function openWorld() {
	const clock = new ManualClock();
	const contention = contentionOf(clock);
	const log: string[] = [];
	const running: (() => void)[] = [];
	const settle = () => new Promise(setImmediate);
	return {
		clock,
		log,
		async enter(name: string, losses: number): Promise<void> {
			void contention.run(losses, async () => {
				log.push(name);
				await new Promise<void>((resolve) => running.push(resolve));
				return { type: 'returned', value: undefined };
			});
			await settle();
		},
		/** Ends the transaction that has run for the longest time. */
		async leave(): Promise<void> {
			running.shift()?.();
			await settle();
		},
	};
}
