import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DatabaseBacklog } from './database-backlog.ts';
import { admissionLimits } from './limits.ts';

/** Enqueues transactions while there is room, and returns their number. */
function fill(backlog: DatabaseBacklog, nowMs: number): number {
	let count = 0;
	for (; backlog.hasRoom(nowMs); count++) backlog.enqueued(nowMs);
	return count;
}

/** The length of the queue of a database that has started a transaction at each interval for 5 s, and always had more. */
function steadyLength(intervalMs: number, backlog = new DatabaseBacklog(500)): number {
	let waiting = fill(backlog, 0);
	for (let nowMs = intervalMs; nowMs <= 5_000; nowMs += intervalMs) {
		backlog.dequeued(nowMs);
		waiting += fill(backlog, nowMs) - 1;
	}
	return waiting;
}

test('there is room for as many transactions as start within the target', () => {
	for (const intervalMs of [0.5, 10, 50]) {
		const waitMs = steadyLength(intervalMs) * intervalMs;
		assert.ok(waitMs > 450 && waitMs < 600, `${waitMs} ms at an interval of ${intervalMs} ms`);
	}
	const hurried = new DatabaseBacklog(500);
	hurried.limitTarget(100);
	assert.ok(steadyLength(10, hurried) <= 11);
});

test('a burst gets only a few places, also after a time in which no transaction had to wait', () => {
	const backlog = new DatabaseBacklog(500);
	for (let nowMs = 0; nowMs < 10_000; nowMs += 250) {
		backlog.enqueued(nowMs);
		backlog.dequeued(nowMs);
	}
	assert.ok(fill(backlog, 10_000) <= admissionLimits.databaseWaitingFirst + 3);
});

test('a database that stalls gets no more, unless only a few transactions are stuck', () => {
	const roomBeside = (stuck: number): boolean => {
		const backlog = new DatabaseBacklog(500);
		for (let count = 0; count < stuck; count++) backlog.enqueued(0);
		return backlog.hasRoom(3_000);
	};
	assert.deepEqual([roomBeside(10), roomBeside(2)], [false, true]);
});
