import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DatabaseBacklog } from './database-backlog.ts';

/** Keeps `waiting` transactions in the queue of a database that starts one every 10 ms, until `endMs`. */
function backlogOf(waiting: number, endMs: number): DatabaseBacklog {
	const backlog = new DatabaseBacklog(500);
	for (let count = 0; count < waiting; count++) backlog.enqueued(0);
	for (let nowMs = 10; nowMs <= endMs; nowMs += 10) {
		backlog.dequeued(nowMs);
		backlog.enqueued(nowMs);
	}
	return backlog;
}

test('there is room for as many transactions as start within the target', () => {
	const backlog = backlogOf(20, 3_000);
	assert.ok(Math.abs(backlog.room(3_000) - 30) <= 1);
	assert.equal(backlog.isCongested(3_000), false);
	backlog.limitTarget(100);
	assert.equal(backlog.room(3_000), 0);
});

test('a long queue is congestion only once it has lasted', () => {
	assert.equal(backlogOf(200, 80).isCongested(80), false);
	assert.equal(backlogOf(200, 150).isCongested(150), true);
});

test('a database that stalls is congested, but not by a few stuck transactions', () => {
	assert.equal(backlogOf(20, 1_000).isCongested(4_000), true);
	assert.equal(backlogOf(2, 1_000).isCongested(60_000), false);
});
