import assert from 'node:assert/strict';
import { test } from 'node:test';
import { admissionLimits } from './limits.ts';
import { TurnPacer } from './turn-pacer.ts';

const { turnMs, startsMin } = admissionLimits;

interface Load {
	/** The time that a request takes when it starts, and in the next turn. */
	readonly atOnceMs?: number;
	readonly laterMs?: number;
	/** The time of other work in each turn. */
	readonly otherMs?: number;
}

/** Runs an event loop at which requests always wait. Returns its turns after the first five seconds. */
function turnsOf({ atOnceMs = 0, laterMs = 0, otherMs = 0.1 }: Load) {
	const pacer = new TurnPacer(0);
	const turns: { readonly starts: number; readonly lengthMs: number }[] = [];
	for (let nowMs = 0, starts = 0; nowMs < 15_000; pacer.nextTurn(nowMs)) {
		const beganMs = nowMs;
		nowMs += otherMs + starts * laterMs;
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
	for (const load of [{ atOnceMs: 0.1 }, { atOnceMs: 5 }, { atOnceMs: 0.01, laterMs: 0.2 }]) {
		const { longestMs, count } = turnsOf(load);
		assert.ok(longestMs <= 2.5 * turnMs, `${longestMs} ms for ${JSON.stringify(load)}`);
		assert.ok(count <= (2 * 10_000) / turnMs, 'requests start together, and so share commits');
	}
});

test('a request that takes longer than a turn has it to itself', () => {
	assert.ok(turnsOf({ atOnceMs: 200 }).longestMs < 201);
});

test('other work that makes every turn long still leaves room for cheap requests', () => {
	const { starts, count } = turnsOf({ atOnceMs: 0.05, otherMs: 100 });
	assert.equal(starts, startsMin * count);
});
