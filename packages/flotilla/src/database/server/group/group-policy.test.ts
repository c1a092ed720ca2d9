import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GroupPolicy } from './group-policy.ts';

const crowd = { waiting: 99, running: 1, stalled: 0 };

/** The number of members with one read each that a group takes while others could start. */
function sizeAt(roundTripMs: number): number {
	const policy = new GroupPolicy(8);
	policy.measured(roundTripMs);
	let members = 1;
	while (policy.mayGrow({ members, roundTrips: members, ageMs: 0 }, crowd, 0)) members++;
	return members;
}

test('groups shrink with the distance to the server', () => {
	assert.deepEqual([0.05, 0.5, 2, 20].map(sizeAt), [24, 12, 3, 1]);
});

test('a group takes its maximum if no further one could start', () => {
	const large = { members: 59, roundTrips: 0, ageMs: 0 };
	const policy = new GroupPolicy(8);
	assert.equal(policy.mayGrow(large, crowd, 0), false);
	assert.equal(policy.mayGrow(large, { ...crowd, waiting: 15 }, 0), true);
	assert.equal(policy.mayGrow(large, { ...crowd, running: 8 }, 0), true);
	assert.equal(policy.mayGrow({ ...large, members: 60 }, { ...crowd, running: 8 }, 0), false);
});

test('near the server a transaction waits for the running group, unless that is stalled', () => {
	const policy = new GroupPolicy(8);
	policy.measured(0.1);
	// A busy process does not make the server seem far.
	for (let count = 0; count < 100; count++) policy.measured(50);
	assert.equal(policy.mayStart({ waiting: 15, running: 1, stalled: 0 }, 0), false);
	assert.equal(policy.mayStart({ waiting: 16, running: 1, stalled: 0 }, 0), true);
	assert.equal(policy.mayStart({ waiting: 1, running: 1, stalled: 1 }, 0), true);
	assert.equal(policy.mayStart({ waiting: 99, running: 8, stalled: 8 }, 0), false);
});

test('transactions with their own commits share a connection only while that delays them little', () => {
	const policy = new GroupPolicy(8);
	const lengthAt = (paceMs: number): number => {
		let groups = 1;
		while (policy.mayFollow({ groups, paceMs, owedMs: groups * paceMs, ageMs: 0 })) groups++;
		return groups;
	};
	assert.deepEqual([0, 0.5, 2, 2.5, Infinity].map(lengthAt), [60, 8, 2, 1, 1]);
	const starts = (waiting: number) => policy.mayStart({ ...crowd, waiting, paceMs: 0.5 }, 0);
	assert.deepEqual([7, 8].map(starts), [false, true]);
});

test('after repeated conflicts groups take turns for a while, but do not wait twice for a paused process', () => {
	const policy = new GroupPolicy(8);
	policy.lost(1, 0);
	assert.equal(policy.takesTurn(0), false);
	policy.lost(2, 0);
	assert.deepEqual([policy.takesTurn(1), policy.mayStart(crowd, 1)], [true, false]);
	policy.missedTurn(1);
	assert.deepEqual([policy.takesTurn(2), policy.mayStart(crowd, 2)], [false, false]);
	assert.equal(policy.mayStart(crowd, 2_000), true);
});

test('a group that waits for a lock begins turns, which end if they do not help', () => {
	const policy = new GroupPolicy(8);
	assert.equal(policy.lockTimeoutMs(0), 100);
	policy.blocked(0);
	assert.deepEqual([policy.takesTurn(1), policy.mayStart(crowd, 1)], [true, false]);
	policy.timedOutInTurn(300);
	assert.deepEqual([policy.takesTurn(301), policy.lockTimeoutMs(301)], [false, undefined]);
	assert.equal(policy.lockTimeoutMs(2_300), 100);
});

test('a slow statement does not end the turns on a hot row', () => {
	const policy = new GroupPolicy(8);
	policy.lost(2, 0);
	policy.timedOutInTurn(300);
	assert.equal(policy.takesTurn(301), true);
});

test('far from the server a group waits longer for a lock', () => {
	const policy = new GroupPolicy(8);
	policy.measured(21);
	assert.equal(policy.lockTimeoutMs(0), 180);
});
