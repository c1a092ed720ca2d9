import assert from 'node:assert/strict';
import { test } from 'node:test';
import { admissionLimits } from './limits.ts';
import { TurnPacer } from './turn-pacer.ts';

const { turnMs, acceptFirstMs } = admissionLimits;

interface Load {
	/** The time that a request takes when it starts, and in the next turn. */
	readonly atOnceMs?: number;
	readonly laterMs?: number;
	/** The time of other work in each turn. */
	readonly otherMs?: number;
	readonly hasConnections?: boolean;
}

/** Runs an event loop at which requests always wait. Returns its turns after the first five seconds. */
function turnsOf({ atOnceMs = 0, laterMs = 0, otherMs = 0.1, hasConnections }: Load) {
	const pacer = new TurnPacer(0);
	const turns: { readonly starts: number; readonly lengthMs: number }[] = [];
	for (let nowMs = 0, starts = 0; nowMs < 15_000; pacer.nextTurn(nowMs)) {
		const beganMs = nowMs;
		nowMs += otherMs + starts * laterMs;
		if (hasConnections) pacer.accepted();
		for (starts = 0; pacer.tryStart(nowMs); starts++) nowMs += atOnceMs;
		if (beganMs > 5_000) turns.push({ starts, lengthMs: nowMs - beganMs });
	}
	return {
		longestMs: turns.reduce((most, { lengthMs }) => Math.max(most, lengthMs), 0),
		starts: turns.reduce((sum, { starts }) => sum + starts, 0),
		count: turns.length,
	};
}

test('turns stay short, whether requests take their time at once or later', () => {
	for (const load of [{ atOnceMs: 0.1 }, { atOnceMs: 5 }, { atOnceMs: 0.1, laterMs: 4 }]) {
		const { longestMs, count } = turnsOf(load);
		assert.ok(longestMs <= 2.5 * turnMs, `${longestMs} ms for ${JSON.stringify(load)}`);
		assert.ok(count <= (2 * 10_000) / turnMs, 'requests start together, and so share commits');
	}
});

test('a request that takes longer than a turn is not followed by many more', () => {
	assert.ok(turnsOf({ atOnceMs: 200 }).longestMs <= 3 * 201);
});

test('other work that makes every turn long leaves new work half of the time', () => {
	const { starts, longestMs } = turnsOf({ atOnceMs: 0.1, otherMs: 100 });
	assert.ok(starts * 0.1 >= 4_500, `${starts} starts`);
	assert.ok(longestMs <= 230);
});

test('waiting connections get short turns, but cannot stop all work', () => {
	const { starts, count } = turnsOf({ atOnceMs: 10, hasConnections: true });
	assert.ok(count > 40_000, `${count} connections`);
	assert.ok(starts * 10 >= 4_000, `${starts} starts`);
});

test('the time in which connections have been waiting is measured', () => {
	const pacer = new TurnPacer(0);
	for (const nowMs of [100, 200, acceptFirstMs]) {
		pacer.accepted();
		assert.equal(pacer.nextTurn(nowMs), false);
	}
	assert.equal(pacer.unseenMs(260), 260);
	assert.equal(pacer.nextTurn(260), true);
	assert.equal(pacer.unseenMs(261), 1);
});
