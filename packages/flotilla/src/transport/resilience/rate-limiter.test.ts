import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { RateLimiter } from './rate-limiter.ts';

test('a key may be used as often as its rate says, then once each interval', () => {
	const limiter = new RateLimiter({ count: 3, periodMs: 3_000 });
	assert.deepEqual(
		[1, 2, 3, 4].map(() => limiter.take('a', 50)),
		[0, 0, 0, 1_000],
	);
	assert.equal(limiter.take('b', 50), 0);
	assert.equal(limiter.take('a', 1_049), 1);
	assert.deepEqual([limiter.take('a', 1_050), limiter.take('a', 1_050)], [0, 1_000]);
	// After an unused period, the key has its whole burst again, but no more.
	assert.deepEqual(
		[1, 2, 3, 4].map(() => limiter.take('a', 90_000)),
		[0, 0, 0, 1_000],
	);
});

test('no window of a period has more than twice the rate, and waiting for the suggested time suffices', async () => {
	const delays = fc.array(fc.integer({ min: 0, max: 400 }), { minLength: 1, maxLength: 200 });
	await fc.assert(
		fc.property(fc.integer({ min: 1, max: 20 }), delays, (count, between) => {
			const limiter = new RateLimiter({ count, periodMs: 1_000 });
			const taken: number[] = [];
			let nowMs = 0;
			for (const delayMs of between) {
				nowMs += delayMs;
				const waitMs = limiter.take('a', nowMs);
				if (waitMs > 0) {
					nowMs += waitMs;
					assert.equal(limiter.take('a', nowMs), 0);
				}
				taken.push(nowMs);
			}
			for (const fromMs of taken) {
				const inside = taken.filter((atMs) => atMs >= fromMs && atMs < fromMs + 999);
				assert.ok(inside.length < 2 * count + 1);
			}
		}),
	);
});

test('it remembers a bounded number of keys, those that were used last', () => {
	const limiter = new RateLimiter({ count: 1, periodMs: 1_000 }, 2);
	for (const key of ['a', 'b', 'c']) assert.equal(limiter.take(key, 0), 0);
	assert.equal(limiter.take('c', 0), 1_000);
	assert.equal(limiter.take('b', 0), 1_000);
	assert.equal(limiter.take('a', 0), 0);
});
