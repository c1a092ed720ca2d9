import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { limits } from '../limits.ts';
import { Tally } from './tally.ts';
import { batchOf, from, metricOf, startMs, TestStore, times } from './testing-store.ts';

test('percentiles of added tallies are within 5 % of the true ones', async () => {
	await fc.assert(
		fc.property(
			fc.array(fc.double({ min: 0.001, max: 1e7, noNaN: true }), { minLength: 1, size: 'medium' }),
			(all) => {
				const [one, other] = [new Tally(), new Tally()];
				for (const [index, ms] of all.entries()) (index % 2 ? one : other).record(ms, false);
				one.add(other);
				for (const share of [0.5, 0.99]) {
					const exact = all.toSorted((a, b) => a - b)[Math.ceil(all.length * share) - 1] as number;
					assert.ok(Math.abs(one.percentileMs(share) / exact - 1) < 0.05);
				}
			},
		),
	);
});

test('each call counts once on its edge, whichever side arrives first or names the other', async () => {
	using kept = new TestStore();
	const child = { id: 2, parent: 1 };
	const remote = { kind: 'client', peer: 'payments' } as const;
	kept.write([
		{ trace: 1, ...remote },
		{ trace: 2, ...remote, failed: true },
		{ trace: 6, ...remote },
	]);
	kept.write([
		{
			trace: 1,
			...child,
			service: 'payments',
			peer: 'orders',
			attributes: { 'flotilla.remote': true },
		},
		{ trace: 6, ...child, service: 'payments' },
		{ trace: 3, ...child },
		{ trace: 5, id: 9, kind: 'internal', attributes: { 'db.system.name': 'sqlite' } },
	]);
	kept.write(
		[3, 4].map((trace) => ({ trace, kind: 'client', service: 'python' })),
		from('python'),
	);
	kept.write([{ trace: 4, ...child }]);
	const { nodes, edges } = await kept.ask('map');
	assert.deepEqual(
		edges.map(({ from, to, calls, failed }) => [from, to, calls, failed]),
		[
			['orders', 'payments', 3, 1],
			['python', 'orders', 2, 0],
			['orders', 'orders (sqlite)', 1, 0],
		],
	);
	assert.deepEqual(Object.fromEntries(nodes.map(({ name, kind }) => [name, kind])), {
		orders: 'service',
		payments: 'service',
		python: 'external',
		'orders (sqlite)': 'database',
	});
	assert.equal((await kept.found({ from: 'python', to: 'orders' })).length, 2);
});

test('two runs in the same step have their own metrics', async () => {
	using kept = new TestStore();
	kept.write([
		{ trace: 1, durationMs: 10 },
		{ trace: 3, name: 'get', durationMs: 30 },
	]);
	kept.nowMs += 1_000;
	kept.write([{ trace: 2, durationMs: 70, failed: true }], from('one', 'second'));
	kept.nowMs += 2 * limits.keepFineMs;
	const stats = async (run: string) =>
		(await kept.ask('operations', { run, operation: 'place' })).rows;
	assert.deepEqual(
		(await kept.ask('runs')).rows.map(({ id }) => id),
		['second', 'first'],
	);
	assert.partialDeepStrictEqual(await stats('first'), [{ calls: 1, failed: 0, meanMs: 10 }]);
	assert.partialDeepStrictEqual(await stats('second'), [{ calls: 1, failed: 1, meanMs: 70 }]);
	assert.deepEqual(await stats('none'), []);
});

test('calls that waited for the collector count at their own time', async () => {
	using kept = new TestStore();
	kept.nowMs += 60_000;
	kept.store.write([batchOf(times(20, (trace) => ({ trace })))], 60_000);
	assert.partialDeepStrictEqual((await kept.ask('history')).points, [
		{ timeMs: startMs, perSecond: 2 },
	]);
});

test('the rate of a counter has no spike after a restart of its process or of the store', async () => {
	using kept = new TestStore();
	const report = (sum: number, sinceMs = startMs): void => {
		kept.nowMs += 60_000;
		kept.write([], {
			metrics: [metricOf('sold', 'counter', [{ sum, startMs: sinceMs, timeMs: kept.nowMs }])],
		});
	};
	report(60);
	report(180);
	kept.restart();
	report(9_000);
	report(9_180);
	report(Number.NaN);
	report(240, kept.nowMs);
	const { rows } = await kept.ask('metric', { name: 'sold' });
	assert.deepEqual(
		rows[0]?.points.map(({ value }) => value),
		[1, 2, 3, 4],
	);
});

test('after 2,000 sets of labels the rest counts as other, and the status names the metric', async () => {
	using kept = new TestStore();
	const flood = (count: number) =>
		kept.write([], {
			metrics: [
				metricOf(
					'visits',
					'counter',
					times(count, (user) => ({ labels: { user }, timeMs: startMs + 1 })),
				),
			],
		});
	flood(limits.seriesPerMetric);
	assert.deepEqual((await kept.ask('status')).warnings, []);
	flood(limits.seriesPerMetric + 5);
	assert.match((await kept.ask('status')).warnings.join(), /The metric visits has more than 2000/);
	assert.equal((await kept.ask('metrics')).rows[0]?.flooded, true);
	const { rows } = await kept.ask('metric', { name: 'visits', cursor: '2000' });
	assert.deepEqual(
		rows.map(({ labels, points }) => [labels, points[0]?.sum]),
		[[{ labels: 'other' }, 5]],
	);
});

test('a flood of processes and of names of spans counts as other', async () => {
	using kept = new TestStore();
	kept.store.write(times(limits.processes + 3, (number) => batchOf([], from(`p${number}`))));
	assert.deepEqual(
		(await kept.ask('processes', { limit: 2 })).rows.map(({ instance }) => instance),
		['other', 'p2000'],
	);
	kept.write(times(limits.seriesPerMetric + 3, (trace) => ({ trace, name: `GET /${trace}` })));
	assert.partialDeepStrictEqual((await kept.ask('operations')).rows[0], {
		operation: 'other',
		calls: 3,
	});
});

const charge = { name: 'payments@1/charge' };
const sent = { ...charge, kind: 'client', service: 'orders', peer: 'payments' } as const;
const served = (peer: string) =>
	({ ...charge, service: 'payments', peer, attributes: { 'flotilla.remote': true } }) as const;

test('a call counts once and as its caller saw it, also if it reached no instance', async () => {
	using kept = new TestStore();
	kept.write([
		{ trace: 1, ...sent },
		{ trace: 2, ...sent, failed: true },
		{ trace: 3, ...sent, failed: true },
	]);
	// The second call had timed out. The caller `ledger` sends no telemetry.
	kept.write(
		[1, 2, 4].map((trace) => ({
			trace,
			id: 2,
			parent: 1,
			...served(trace === 4 ? 'ledger' : 'orders'),
		})),
		from('two', 'first'),
	);
	const all = { calls: 4, failed: 2 };
	const { rows } = await kept.ask('operations');
	assert.partialDeepStrictEqual(rows, [{ service: 'payments', operation: charge.name, ...all }]);
	assert.equal(rows.length, 1);
	assert.partialDeepStrictEqual((await kept.ask('history', { service: 'payments' })).points, [all]);
	const { nodes } = await kept.ask('map');
	assert.partialDeepStrictEqual(nodes[0], { name: 'payments', instances: 1, ...all });
});

for (const service of ['gateway', 'orders']) {
	test(`a request to ${service} counts once in the history of the app, beside the services that fail`, async () => {
		using kept = new TestStore();
		kept.write(
			times(20, (trace) => [
				// A gateway continues the trace of its client.
				{ trace, service, ...(service === 'gateway' && { parent: 9 }) },
				{ trace, id: 2, parent: 1, name: 'get', service: 'products', peer: service },
				{ trace, id: 3, parent: 1, ...sent, failed: trace <= 5 },
			]).flat(),
		);
		const { points, failing } = await kept.ask('history');
		assert.partialDeepStrictEqual(points, [{ calls: 20, failed: 0 }]);
		assert.deepEqual(failing, [
			{ service: 'payments', points: [{ timeMs: startMs, calls: 20, failed: 5 }] },
		]);
	});
}
