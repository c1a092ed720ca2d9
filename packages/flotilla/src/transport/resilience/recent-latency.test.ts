import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentLatency } from './recent-latency.ts';

test('a rise counts at once, a fall with time', () => {
	const latency = new RecentLatency();
	latency.record(2, 0);
	latency.record(50, 0);
	assert.equal(latency.at(0), 50);
	latency.record(2, 100);
	assert.ok(latency.at(100) > 45);
	for (let nowMs = 100; nowMs < 60_000; nowMs += 100) latency.record(2, nowMs);
	assert.ok(latency.at(60_000) < 3);
	assert.ok(latency.at(120_000) < 0.1, 'it fades without calls');
});

test('one slow response among many is soon forgotten, but not one after another', () => {
	const latency = new RecentLatency();
	for (let nowMs = 0; nowMs < 1_000; nowMs += 5) latency.record(2, nowMs);
	latency.record(100, 1_000);
	assert.ok(latency.at(2_000) < 2);
	for (const nowMs of [2_000, 5_000]) latency.record(100, nowMs);
	assert.ok(latency.at(6_000) > 80);
});
