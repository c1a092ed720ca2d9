import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OutcomeLimit } from './outcome-limit.ts';

const WAIT_MS = 5_000;

/**
 * Offers 50 requests a second for 5 s, and then 500 for 35 s. Returns the times to the outcomes of those that start from `fromMs` on.
 *
 * @param tookMs Returns the time to the outcome of a request that starts now, and has this number.
 * @param invalid How many invalid requests come before each of them.
 */
function outcomesFrom(
	fromMs: number,
	tookMs: (nowMs: number, n: number) => number,
	invalid = 0,
): number[] {
	const limit = new OutcomeLimit(500);
	const ends = new Map<number, (() => void)[]>();
	const outcomes: number[] = [];
	for (let nowMs = 0, n = 0; nowMs < 40_000; nowMs++) {
		for (const end of ends.get(nowMs) ?? []) end();
		if (nowMs % (nowMs < 5_000 ? 20 : 2) > 0 || !limit.hasRoom(nowMs)) continue;
		for (let left = invalid; left > 0; left--) limit.withdrawn(limit.started(), nowMs);
		const cohort = limit.started();
		const outcomeMs = tookMs(nowMs, n++);
		const endMs = nowMs + Math.ceil(Math.min(outcomeMs, WAIT_MS));
		const end = () => limit.ended(cohort, endMs, outcomeMs > WAIT_MS ? undefined : outcomeMs);
		ends.set(endMs, [...(ends.get(endMs) ?? []), end]);
		if (nowMs >= fromMs) outcomes.push(outcomeMs);
	}
	return outcomes;
}

test('a bottleneck behind the command stays busy, and its queue short', () => {
	for (const intervalMs of [3, 5, 8]) {
		let freeMs = 0;
		const outcomes = outcomesFrom(15_000, (nowMs) => {
			freeMs = Math.max(freeMs, nowMs) + intervalMs;
			return freeMs + 20 - nowMs;
		});
		assert.ok(outcomes.length >= (0.95 * 25_000) / intervalMs, `${outcomes.length} outcomes`);
		assert.ok(Math.max(...outcomes) < 1_000, `${Math.max(...outcomes)} ms`);
	}
});

test('invalid requests do not hide a queue', () => {
	let freeMs = 0;
	const queued = (nowMs: number): number => {
		freeMs = Math.max(freeMs, nowMs) + 5;
		return freeMs + 20 - nowMs;
	};
	const longestMs = Math.max(...outcomesFrom(15_000, queued, 9));
	assert.ok(longestMs < 1_000, `${longestMs} ms`);
});

test('a bottleneck that is slower for a moment does not make its queue the norm', () => {
	for (let slowMs = 1_000; slowMs <= 3_000; slowMs += 100) {
		let freeMs = 0;
		const outcomes = outcomesFrom(20_000, (nowMs) => {
			freeMs = Math.max(freeMs, nowMs);
			// It slows down as the limit falls, so that fewer requests take as long as before.
			const sinceMs = freeMs - 15_000;
			freeMs += sinceMs > 0 && sinceMs < slowMs ? 4 + (4 * sinceMs) / slowMs : 3;
			return freeMs + 20 - nowMs;
		});
		assert.ok(Math.max(...outcomes) < 1_000, `${slowMs} ms: ${Math.max(...outcomes)} ms`);
	}
});

test('outcomes that are slow without a queue, mixed or absent limit nothing', () => {
	/** Scatters the numbers over 0 to 99. */
	const percentOf = (n: number): number => (Math.imul(n + 1, 2_654_435_761) >>> 0) % 100;
	const cases: Record<string, Parameters<typeof outcomesFrom>[1]> = {
		'always slow': () => 3_000,
		'half are absent': (_, n) => (n % 2 === 0 ? 30 : Infinity),
		'a few are quick': (_, n) => (percentOf(n) < 3 ? 20 : 2_000),
		'half are quick': (_, n) => (percentOf(n) < 50 ? 20 : 2_000),
		'a few are slow': (_, n) => (percentOf(n) < 10 ? 2_000 : 20),
		outage: (nowMs) => (nowMs < 4_000 ? 30 : Infinity),
	};
	for (const [name, tookMs] of Object.entries(cases)) {
		assert.equal(outcomesFrom(5_000, tookMs).length, 17_500, name);
	}
});

test('outcomes that become slow for another reason limit requests for a few seconds', () => {
	for (const slowMs of [600, 800, 1_500]) {
		const outcomes = outcomesFrom(15_000, (nowMs) => (nowMs < 8_000 ? 30 : slowMs));
		assert.equal(outcomes.length, 12_500, `${slowMs} ms`);
	}
});

test('no length of slow outcomes keeps the limit down for good', () => {
	for (let slowMs = 1_000; slowMs < WAIT_MS; slowMs += 250) {
		const outcomes = outcomesFrom(32_000, (nowMs) => (nowMs < 8_000 ? 30 : slowMs));
		assert.equal(outcomes.length, 4_000, `${slowMs} ms`);
	}
});

test('a cut does not keep commands out when outcomes stop coming', () => {
	// The subscriber first slows down, and then dies. Its requests time out after 5 s each.
	const tookMs = (nowMs: number): number => (nowMs < 8_000 ? 30 : nowMs < 9_000 ? 1_800 : Infinity);
	assert.ok(outcomesFrom(9_000, tookMs).length < 15_500, 'the limit was not cut');
	assert.equal(outcomesFrom(15_000, tookMs).length, 12_500);
});
