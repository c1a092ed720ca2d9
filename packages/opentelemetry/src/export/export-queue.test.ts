import assert from 'node:assert/strict';
import { test } from 'node:test';
import { times } from '../store/testing-store.ts';
import { ExportQueue } from './export-queue.ts';

test('while the collector is away, the newest 32 MiB wait, the rest is counted, and it warns once', async () => {
	const seen = { nowMs: 0, isAway: true, dropped: 0, warnings: 0, sent: [] as number[][] };
	const queue = new ExportQueue({
		clock: { monotonicMs: () => seen.nowMs },
		dropped: (_, count) => {
			seen.dropped += count;
		},
		warn: () => seen.warnings++,
	});
	for (const number of times(40, Number)) {
		const send = async (waitedMs: number): Promise<undefined> => {
			if (seen.isAway) throw new Error('away');
			seen.sent.push([number, waitedMs]);
		};
		queue.add({ sizeBytes: 1024 * 1024, count: 10, send });
		await queue.send();
		seen.nowMs += 10_000;
	}
	seen.isAway = false;
	await queue.close();
	assert.deepEqual(
		seen.sent,
		times(32, (place) => [8 + place, (33 - place) * 10_000]),
	);
	assert.deepEqual([seen.dropped, seen.warnings], [80, 1]);
});
