import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SlowStart } from './slow-start.ts';

const TIMEOUT_MS = 5_000;

/**
 * Offers 50 requests a second for 2 s, and then 1,000 for 8 s. Those without room wait in order.
 *
 * @param tookMs Returns the time to the outcome of a request that starts now, and has this number.
 * @param options.afterResult The part of that time which follows the result of the command.
 */
function flood(
	tookMs: (nowMs: number, n: number) => number,
	{ holdMs = 750, afterResult = 1 } = {},
) {
	const slowStart = new SlowStart(holdMs);
	const ends = new Map<number, (number | undefined)[]>();
	const arrivals: number[] = [];
	const seen = { started: 0, longestWaitMs: 0, longestOutcomeMs: 0 };
	for (let nowMs = 0; nowMs < 10_000; nowMs++) {
		for (const outcomeMs of ends.get(nowMs) ?? []) {
			slowStart.ended(nowMs, outcomeMs && outcomeMs * afterResult, 550);
		}
		if (nowMs >= 2_000 || nowMs % 20 === 0) arrivals.push(nowMs);
		while (seen.started < arrivals.length && slowStart.hasRoom(nowMs)) {
			slowStart.started();
			const outcomeMs = tookMs(nowMs, seen.started);
			seen.longestWaitMs = Math.max(seen.longestWaitMs, nowMs - (arrivals[seen.started++] ?? 0));
			seen.longestOutcomeMs = Math.max(seen.longestOutcomeMs, outcomeMs);
			const endMs = nowMs + Math.min(outcomeMs, TIMEOUT_MS);
			ends.set(endMs, [...(ends.get(endMs) ?? []), outcomeMs > TIMEOUT_MS ? undefined : outcomeMs]);
		}
	}
	return seen;
}

/** Serves 250 requests a second. */
function bottleneck(): (nowMs: number) => number {
	let freeMs = 0;
	return (nowMs) => {
		freeMs = Math.max(freeMs, nowMs) + 4;
		return freeMs + 20 - nowMs;
	};
}

test('a sudden flood keeps a bottleneck busy, and builds no long queue before it', () => {
	const { started, longestOutcomeMs } = flood(bottleneck());
	assert.ok(started >= 2_100, `${started} requests`);
	assert.ok(longestOutcomeMs < 1_200, `${longestOutcomeMs} ms`);
});

test('a queue is noticed also if commands spend a part of their time in it before their result', () => {
	const { longestOutcomeMs } = flood(bottleneck(), { afterResult: 0.6 });
	assert.ok(longestOutcomeMs < 1_200, `${longestOutcomeMs} ms`);
});

test('a flood that is served at once does not wait', () => {
	assert.deepEqual(
		flood(() => 25),
		{ started: 8_100, longestWaitMs: 0, longestOutcomeMs: 25 },
	);
});

test('outcomes that stay away hold requests back only briefly', () => {
	const cases: Record<string, Parameters<typeof flood>[0]> = {
		outage: (nowMs) => (nowMs < 1_000 ? 25 : Infinity),
		'half are absent': (_, n) => (n % 2 === 0 ? 25 : Infinity),
	};
	for (const [name, tookMs] of Object.entries(cases)) {
		const { started, longestWaitMs } = flood(tookMs);
		assert.equal(started, 8_100, name);
		assert.ok(longestWaitMs <= 750, `${name}: ${longestWaitMs} ms`);
	}
});

test('it holds nothing back if admission control is off', () => {
	assert.equal(flood(bottleneck(), { holdMs: Infinity }).longestWaitMs, 0);
});
