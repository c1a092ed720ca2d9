import assert from 'node:assert/strict';
import { test } from 'node:test';
import { times } from '../store/testing-store.ts';
import { ExportQueue } from './export-queue.ts';

test('while the collector is unavailable, the newest 32 MiB wait, the rest is counted, and it warns once', async () => {
	const seen = { nowMs: 0, isUnavailable: true, dropped: 0, warnings: 0, sent: [] as number[][] };
	const queue = new ExportQueue({
		clock: { monotonicMs: () => seen.nowMs },
		dropped: (_, count) => {
			seen.dropped += count;
		},
		warn: () => seen.warnings++,
	});
	for (const number of times(40, Number)) {
		const send = async (waitedMs: number): Promise<undefined> => {
			if (seen.isUnavailable) throw new Error('unavailable');
			seen.sent.push([number, waitedMs]);
		};
		queue.add({ sizeBytes: 1024 * 1024, count: 10, send });
		await queue.send();
		seen.nowMs += 10_000;
	}
	seen.isUnavailable = false;
	await queue.close();
	assert.deepEqual(
		seen.sent,
		times(32, (place) => [8 + place, (33 - place) * 10_000]),
	);
	assert.deepEqual([seen.dropped, seen.warnings], [80, 1]);
});

test('the limit holds although a slow collector accepts batches that were dropped in the meantime', async () => {
	const clock = { monotonicMs: () => 0 };
	const queue = new ExportQueue({ clock, dropped: () => {}, warn: () => {} });
	const sizeBytes = 1024 * 1024;
	let sent = 0;
	const overfill = (): void => {
		const send = async (): Promise<undefined> => void sent++;
		for (const _ of times(40, Number)) queue.add({ sizeBytes, count: 1, send });
	};
	for (const _ of times(3, Number)) {
		sent = 0;
		queue.add({ sizeBytes, count: 1, send: async () => void overfill() });
		await queue.send();
		assert.equal(sent, 32);
	}
});

test('a throttled signal waits as long as it was told, also at the end, and holds up no other', async () => {
	let nowMs = 0;
	const sent: string[] = [];
	const queue = new ExportQueue({
		clock: { monotonicMs: () => nowMs },
		dropped: () => assert.fail(),
		warn: () => {},
	});
	for (; nowMs <= 40_000; nowMs += 10_000) {
		for (const signal of ['traces', 'logs']) {
			const batch = nowMs / 1_000;
			const send = async () => {
				sent.push(`${signal} ${batch} at ${nowMs / 1_000}`);
				const isThrottled = signal === 'traces' && nowMs !== 30_000;
				return isThrottled ? { reason: 'quota', retryAfterMs: 30_000 } : undefined;
			};
			queue.add({ signal, sizeBytes: 1, count: 1, send });
		}
		await queue.send();
	}
	await queue.close();
	assert.deepEqual(Object.groupBy(sent, (one) => one.split(' ')[0] as string).traces, [
		'traces 0 at 0',
		...[0, 10, 20, 30].map((batch) => `traces ${batch} at 30`),
		'traces 40 at 40',
	]);
	assert.deepEqual(
		sent.filter((one) => one.startsWith('logs')),
		[0, 10, 20, 30, 40].map((at) => `logs ${at} at ${at}`),
	);
});
