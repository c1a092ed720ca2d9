import assert from 'node:assert/strict';
import { test } from 'node:test';
import { steadyLoad } from './steady-load.ts';

test('requests that are due during a stall count the whole time that their callers wait', async () => {
	const over = new AbortController();
	const stall = Promise.withResolvers<void>();
	let sent = 0;
	const samples = await steadyLoad({
		rate: 100,
		signal: over.signal,
		send: async () => {
			sent++;
			if (sent === 40) stall.resolve();
			if (sent === 50) over.abort();
			if (sent > 10) await stall.promise;
			return undefined;
		},
	});
	assert.ok(samples.length >= 50);
	// The 40th request was due after 390 ms.
	for (const { atMs, tookMs } of samples.slice(10, 39)) assert.ok(atMs + tookMs >= 390);
});

test('a load that was late itself catches up, and counts the delay', async () => {
	const over = new AbortController();
	let sent = 0;
	const samples = await steadyLoad({
		rate: 100,
		signal: over.signal,
		send: async () => {
			sent++;
			// The first request blocks this process for 200 ms.
			for (const endMs = performance.now() + 200; sent === 1 && performance.now() < endMs;);
			if (sent === 21) over.abort();
			return undefined;
		},
	});
	assert.ok((samples[1]?.tookMs ?? 0) >= 190);
	assert.deepEqual(
		samples.slice(0, 3).map(({ atMs }) => atMs),
		[0, 10, 20],
	);
});
