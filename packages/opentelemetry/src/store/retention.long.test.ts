import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import { test } from 'node:test';
import { shareOfDisk } from './retention.ts';
import { hourMs } from './series.ts';
import { Tables } from './tables.ts';
import { from, metricOf, startMs, TestStore, times } from './testing-store.ts';

const dayMs = 24 * hourMs;

function work(kept: TestStore, count: number): void {
	const day = `day${Math.floor((kept.nowMs - startMs) / dayMs)}`;
	const text = () => times(20, () => randomBytes(6).toString('hex')).join(' ');
	kept.write(
		times(count, (call) => ({
			trace: kept.nowMs + call,
			failed: true,
			attributes: { text: text() },
		})),
		{
			...from('one', day),
			lines: times(count, () => ({
				timeMs: kept.nowMs,
				level: 'info',
				service: 'orders',
				message: `${day}x ${text()}`,
				fields: {},
			})),
			metrics: [metricOf('queue', 'gauge', [{ labels: { day } }])],
		},
	);
}

test('after 30 days the store stops growing, and each kind of row has its age', async () => {
	using kept = new TestStore();
	const live = async (days: number): Promise<number> => {
		for (let hour = 0; hour < days * 24; hour += 2) {
			kept.nowMs += 2 * hourMs;
			work(kept, 2);
			await kept.store.tend();
		}
		return (await kept.ask('status')).sizeBytes;
	};
	const [full, later] = [await live(31), await live(31)];
	assert.ok(later < full * 1.2, `${full} bytes grew to ${later}`);
	const tables = new Tables(kept.path, true);
	const days = (query: string): number =>
		Math.round((kept.nowMs - tables.number(`select ${query}`)) / dayMs);
	assert.deepEqual(
		['traces', 'logs', 'points where stepMs = 10000', 'points where stepMs = 300000'].map((rows) =>
			days(`min(atMs) from ${rows}`),
		),
		[7, 7, 1, 30],
	);
	assert.deepEqual(
		['processes', 'series'].map((rows) => days(`min(lastMs) from ${rows}`) <= 30),
		[true, true],
	);
	assert.equal(tables.number("select count(*) from words('day50x')"), 0);
	tables.close();
	const { points } = await kept.ask('history', { fromMs: 0 });
	assert.ok(points.length <= 200);
	assert.equal(
		points.reduce((sum, { calls }) => sum + calls, 0),
		2 * (30 * 12 + 1),
	);
});

test('a storm of failures stays within the size, at the cost of the oldest traces but of no metrics', async () => {
	const sizeBytes = 2_000_000;
	using kept = new TestStore({ sizeBytes });
	for (let second = 0; second < 300; second++) {
		kept.nowMs += 1_000;
		work(kept, 20);
	}
	kept.restart();
	assert.ok(statSync(kept.path).size < sizeBytes * 1.2, `${statSync(kept.path).size} bytes`);
	const found = await kept.found();
	assert.ok(found.length > 500 && found.length < 2_000, `${found.length} traces`);
	assert.equal(found[0], kept.nowMs + 20);
	assert.equal((await kept.ask('operations')).rows[0]?.calls, 6_000);
});

test('a flood of points leaves room for traces', async () => {
	using kept = new TestStore({ sizeBytes: 600_000 });
	kept.write([{ trace: 1 }]);
	for (let step = 0; step < 150; step++) {
		kept.nowMs += 10_000;
		kept.write([], {
			metrics: [
				metricOf(
					'queue',
					'gauge',
					times(120, (id) => ({ labels: { id }, sum: 0.1 })),
				),
			],
		});
	}
	assert.ok((await kept.ask('status')).sizeBytes <= 600_000);
	assert.deepEqual(await kept.found(), [1]);
});

test('a store leaves three quarters of a small disk to the services, and keeps its rows when they fill it', () => {
	assert.deepEqual(
		[shareOfDisk(0, 4e8), shareOfDisk(1e8, 3e8), shareOfDisk(1e8, 0)],
		[1e8, 1e8, 1e8],
	);
});
