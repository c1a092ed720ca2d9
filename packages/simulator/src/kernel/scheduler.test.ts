import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Chance } from './chance.ts';
import { type Owner, Scheduler } from './scheduler.ts';

function all(scheduler: Scheduler): void {
	for (let run = scheduler.next(); run !== undefined; run = scheduler.next()) run();
}

const seeded = (seed: number): Scheduler => {
	const stream = new Chance(seed).stream('order');
	return new Scheduler(() => stream.uint32());
};

test('things happen in the order of their times, whatever the order in which they were scheduled', async () => {
	await fc.assert(
		fc.property(fc.array(fc.nat({ max: 50 })), fc.nat(), (delays, seed) => {
			const scheduler = seeded(seed);
			const happened: number[] = [];
			for (const delay of delays) {
				scheduler.schedule(delay, undefined, () => {
					assert.equal(scheduler.nowMs, delay);
					happened.push(delay);
				});
			}
			all(scheduler);
			assert.deepEqual(
				happened,
				[...delays].sort((left, right) => left - right),
			);
		}),
	);
});

test('what happens at one time comes in an order that the seed decides', () => {
	const order = (seed: number): string => {
		const scheduler = seeded(seed);
		let text = '';
		for (const name of 'abcdef') scheduler.schedule(1, undefined, () => (text += name));
		all(scheduler);
		return text;
	};
	assert.equal(order(3), order(3));
	assert.ok(new Set(Array.from({ length: 50 }, (_, seed) => order(seed))).size > 30);
});

test('what was cancelled, or belongs to the dead, does not happen', () => {
	const scheduler = seeded(1);
	const happened: string[] = [];
	const owner = { alive: true, pausedUntilMs: 0 };
	scheduler.schedule(1, undefined, () => happened.push('cancelled')).cancel();
	scheduler.schedule(1, owner, () => happened.push('dead'));
	scheduler.schedule(2, undefined, () => happened.push('kept'));
	owner.alive = false;
	all(scheduler);
	assert.deepEqual(happened, ['kept']);
});

test('events that an owner missed while paused run afterwards, in the order in which they were due', async () => {
	await fc.assert(
		fc.property(fc.array(fc.nat({ max: 100 })), fc.nat(), (delays, seed) => {
			const scheduler = seeded(seed);
			const owner: Owner = { alive: true, pausedUntilMs: 60 };
			const happened: number[] = [];
			for (const delay of delays) {
				scheduler.schedule(delay, owner, () => {
					assert.equal(scheduler.nowMs, Math.max(60, delay));
					happened.push(delay);
				});
			}
			all(scheduler);
			assert.deepEqual(
				happened,
				[...delays].sort((left, right) => left - right),
			);
		}),
	);
});

test('an owner that resumes early runs its missed events at once, in order', () => {
	const scheduler = seeded(1);
	const owner = { alive: true, pausedUntilMs: 45_000 };
	const happened: string[] = [];
	for (const delay of [3, 1, 2, 20]) {
		scheduler.schedule(delay, owner, () => happened.push(`${delay} at ${scheduler.nowMs}`));
	}
	scheduler.schedule(10, undefined, () => {
		owner.pausedUntilMs = 0;
		scheduler.resumed(owner);
	});
	all(scheduler);
	assert.deepEqual(happened, ['1 at 10', '2 at 10', '3 at 10', '20 at 20']);
});

test('cancelled timeouts do not pile up, and the others still happen in order', () => {
	const scheduler = new Scheduler(() => 0);
	const happened: number[] = [];
	for (let index = 0; index < 10_000; index++) {
		const timeout = scheduler.schedule(100 + index, undefined, () => happened.push(index));
		if (index % 1_000 !== 999) timeout.cancel();
	}
	assert.equal(scheduler.nextMs, 100 + 999);
	for (let run = scheduler.next(); run !== undefined; run = scheduler.next()) run();
	assert.deepEqual(
		happened,
		Array.from({ length: 10 }, (_, index) => index * 1_000 + 999),
	);
});
