import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AdmissionQueue, type Queued } from './admission-queue.ts';
import { admissionLimits } from './limits.ts';

const delayMs = 1_000;

interface Outcome extends Queued {
	readonly how: 'started' | 'rejected';
	readonly waitedMs: number;
}

/** Serves 100 requests a second for 20 s. `arrivals` returns the groups whose requests arrive in a millisecond. */
function serve(arrivals: (nowMs: number) => readonly string[], timeoutMs = 10_000): Outcome[] {
	const queue = new AdmissionQueue<Queued>(delayMs);
	const outcomes: Outcome[] = [];
	for (let nowMs = 0; nowMs < 20_000; nowMs++) {
		const end = (how: Outcome['how']) => (request: Queued) =>
			void outcomes.push({ ...request, how, waitedMs: nowMs - request.arrivedMs });
		for (const group of arrivals(nowMs)) {
			const request = { group, member: '', arrivedMs: nowMs, timeoutMs };
			if (!queue.offer(request, nowMs)) end('rejected')(request);
		}
		const next = nowMs % 10 === 0 ? queue.take(nowMs, end('rejected')) : undefined;
		if (next !== undefined) end('started')(next);
		if (nowMs % 25 === 0) queue.expire(nowMs).forEach(end('rejected'));
	}
	return outcomes;
}

const flood = (nowMs: number): string[] => (nowMs % 3 === 0 ? ['flood'] : []);
const started = (outcomes: readonly Outcome[]) => outcomes.filter(({ how }) => how === 'started');
const longest = (outcomes: readonly Outcome[]) => Math.max(...outcomes.map((one) => one.waitedMs));

test('a burst of more than the delay is served whole, also the next one', () => {
	const outcomes = serve((nowMs) => (nowMs % 5_000 === 0 ? Array(250).fill('a') : []));
	assert.equal(started(outcomes).length, 1_000);
});

test('overload keeps the resource busy and the wait short, and most rejections come at once', () => {
	const outcomes = serve(flood);
	assert.ok(started(outcomes).length >= 1_990);
	assert.ok(longest(outcomes) <= 3 * delayMs);
	const steady = outcomes.filter(({ arrivedMs }) => arrivedMs > 5_000);
	assert.ok(longest(started(steady)) <= delayMs);
	const rejected = steady.filter(({ how }) => how === 'rejected');
	assert.ok(rejected.filter(({ waitedMs }) => waitedMs === 0).length > 0.9 * rejected.length);
});

test('an overload does not become a burst again when rejections empty the queue', () => {
	const queue = new AdmissionQueue<Queued>(delayMs);
	const offer = (nowMs: number) =>
		Array.from({ length: 100 }, () =>
			queue.offer({ group: '', member: '', arrivedMs: nowMs, timeoutMs: 10_000 }, nowMs),
		);
	assert.ok(offer(0).every(Boolean));
	assert.equal(queue.expire(3_001).length, 100);
	assert.equal(offer(3_100).filter(Boolean).length, admissionLimits.nearFront + 1);
	queue.expire(7_000);
	assert.ok(offer(8_001).every(Boolean));
});

test('no request starts after half of its timeout', () => {
	const outcomes = serve(flood, 400);
	assert.ok(longest(started(outcomes)) <= 200);
	assert.ok(started(outcomes).length >= 1_990);
});

test('a client below its share loses nothing to a flood', () => {
	const outcomes = serve((nowMs) => [...flood(nowMs), ...(nowMs % 30 === 0 ? ['calm'] : [])]);
	const calm = outcomes.filter(({ group }) => group === 'calm');
	assert.equal(started(calm).length, calm.length);
	assert.ok(longest(calm) <= 20);
});

test('the queue is gone within the delay after a flood', () => {
	const steady = (nowMs: number) => (nowMs % 20 === 0 ? ['flood'] : []);
	const outcomes = serve((nowMs) => (nowMs < 10_000 ? flood(nowMs) : steady(nowMs)));
	const later = outcomes.filter(({ arrivedMs }) => arrivedMs > 10_000 + 2.5 * delayMs);
	assert.equal(started(later).length, later.length);
	assert.ok(longest(later) <= 10);
});
