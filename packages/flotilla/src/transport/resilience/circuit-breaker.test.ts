import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CallEnd, CircuitBreaker } from './circuit-breaker.ts';

function call(breaker: CircuitBreaker, end: CallEnd, nowMs: number): void {
	assert.ok(breaker.allows(nowMs));
	breaker.end(breaker.begin(nowMs), end, nowMs);
}

test('closed, open, half-open, closed', () => {
	const breaker = new CircuitBreaker();
	for (let count = 0; count < 10; count++) call(breaker, 'succeeded', 0);
	for (let count = 0; count < 9; count++) call(breaker, 'failed', 0);
	assert.equal(breaker.state, 'closed');
	call(breaker, 'failed', 0);
	assert.deepEqual([breaker.state, breaker.allows(999)], ['open', false]);
	assert.ok(breaker.allows(1_000));
	const probe = breaker.begin(1_000);
	assert.deepEqual([breaker.state, breaker.allows(1_000)], ['half-open', false], 'one probe');
	breaker.end(probe, 'succeeded', 1_001);
	assert.equal(breaker.state, 'closed');
	call(breaker, 'failed', 1_001);
	assert.equal(breaker.state, 'closed', 'it forgets earlier failures');
});

test('the time between two probes doubles up to 30 s', () => {
	const breaker = new CircuitBreaker();
	for (let count = 0; count < 20; count++) call(breaker, 'failed', 0);
	let nowMs = 0;
	for (const waitMs of [1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000]) {
		assert.ok(!breaker.allows(nowMs + waitMs - 1));
		nowMs += waitMs;
		call(breaker, 'failed', nowMs);
	}
});

test('old calls and cancelled ones decide nothing', () => {
	const breaker = new CircuitBreaker();
	const old = Array.from({ length: 5 }, () => breaker.begin(0));
	for (let count = 0; count < 20; count++) call(breaker, 'failed', 0);
	const probe = breaker.begin(1_000);
	for (const period of old) breaker.end(period, 'succeeded', 1_000);
	assert.equal(breaker.state, 'half-open');
	breaker.end(probe, 'cancelled', 1_000);
	assert.ok(breaker.allows(1_000), 'another call may be the probe');
	call(breaker, 'succeeded', 1_000);
	for (let count = 0; count < 100; count++) call(breaker, 'cancelled', 1_000);
	assert.equal(breaker.state, 'closed');
});

test('failures of different times do not add up', () => {
	const breaker = new CircuitBreaker();
	for (let nowMs = 0; nowMs < 600_000; nowMs += 1_000) call(breaker, 'failed', nowMs);
	assert.equal(breaker.state, 'closed');
});

test('a probe that hangs does not hold back the next one, and any of them closes the breaker', () => {
	const breaker = new CircuitBreaker(1_000);
	for (let count = 0; count < 20; count++) call(breaker, 'failed', 0);
	const first = breaker.begin(1_000);
	assert.deepEqual([breaker.allows(2_999), breaker.allows(3_000)], [false, true]);
	const second = breaker.begin(3_000);
	breaker.end(first, 'failed', 3_100);
	assert.deepEqual([breaker.allows(4_099), breaker.allows(4_100)], [false, true]);
	breaker.end(second, 'succeeded', 3_200);
	assert.equal(breaker.state, 'closed');
});
