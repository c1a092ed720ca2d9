import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OutcomeLimit } from './outcome-limit.ts';

const WAIT_MS = 5_000;

/**
 * Offers 50 requests a second for 5 s, and then 500 for 35 s. Returns the times to the outcomes of those that start in the last 10 s.
 *
 * @param outcomeAt Returns the time of the outcome of a request that starts now.
 */
function lastOutcomes(outcomeAt: (nowMs: number) => number): number[] {
	const limit = new OutcomeLimit(500);
	const ends = new Map<number, number[]>();
	const outcomes: number[] = [];
	for (let nowMs = 0; nowMs < 40_000; nowMs++) {
		for (const outcomeMs of ends.get(nowMs) ?? []) limit.ended(nowMs, outcomeMs);
		if (nowMs % (nowMs < 5_000 ? 20 : 2) > 0 || limit.room === 0) continue;
		limit.started();
		const tookMs = outcomeAt(nowMs) - nowMs;
		const endMs = nowMs + Math.min(tookMs, WAIT_MS);
		ends.set(endMs, [...(ends.get(endMs) ?? []), tookMs > WAIT_MS ? Infinity : tookMs]);
		if (nowMs >= 30_000) outcomes.push(tookMs);
	}
	return outcomes;
}

test('a bottleneck behind the command stays busy, and its queue short', () => {
	let freeMs = 0;
	const outcomes = lastOutcomes((nowMs) => {
		freeMs = Math.max(freeMs, nowMs) + 5;
		return freeMs + 20;
	});
	assert.ok(outcomes.length >= 1_900, `${outcomes.length} of 2,000`);
	assert.ok(Math.max(...outcomes) < 1_000);
});

test('outcomes that are slow without a queue, or stay away, limit nothing', () => {
	const cases: Record<string, (nowMs: number) => number> = {
		'always slow': () => 3_000,
		'every second one': (nowMs) => (nowMs % 40 < 20 ? 30 : Infinity),
		outage: (nowMs) => (nowMs < 4_000 ? 30 : Infinity),
		'slow from some time on': (nowMs) => (nowMs < 8_000 ? 30 : 1_500),
	};
	for (const [name, tookMs] of Object.entries(cases)) {
		assert.equal(lastOutcomes((nowMs) => nowMs + tookMs(nowMs)).length, 5_000, name);
	}
});
