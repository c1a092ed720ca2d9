import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { DatabaseSync } from 'node:sqlite';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { batchOf, from, metricOf, type Sketch, TestStore, times } from './testing-store.ts';

const attributes = { 'flotilla.slo.latency_ms': 300, 'flotilla.slo.target': 0.9 };
const slow = (count: number) => (call: number) => ({ durationMs: call <= count ? 301 : 300 });

/** Makes 20 calls in each step of 10 seconds. */
async function serve(
	kept: TestStore,
	steps: number,
	callOf: (call: number) => Partial<Sketch>,
	run = 'first',
): Promise<void> {
	for (let step = 0; step < steps; step++) {
		kept.write(
			times(20, (call) => ({ trace: kept.nowMs + call, attributes, ...callOf(call) })),
			from('one', run),
		);
		await kept.store.tend();
		kept.nowMs += 10_000;
	}
}

test('calls at the very bounds of an SLO raise no alert, nor do a few bad ones', async () => {
	using kept = new TestStore();
	await serve(kept, 10, slow(2));
	assert.partialDeepStrictEqual((await kept.ask('slos')).rows, [{ calls: 200, reached: 0.9 }]);
	kept.nowMs += 600_000;
	await serve(kept, 1, slow(4));
	assert.deepEqual((await kept.ask('alerts')).rows, []);
});

test('an alert reports when the miss began, the deploy before it, and a trace', async () => {
	using kept = new TestStore();
	await serve(kept, 30, slow(1));
	const sinceMs = kept.nowMs;
	await serve(kept, 3, slow(6), 'second');
	assert.deepEqual(kept.warnings, []);
	await serve(kept, 9, slow(6), 'second');
	const [alert] = (await kept.ask('alerts')).rows;
	assert.partialDeepStrictEqual(alert, { sinceMs, follows: { id: 'second' } });
	assert.deepEqual(kept.warnings, [
		'place has missed its SLO since 2027-01-01 00:05:00 UTC: 70 % of the calls succeeded within 300 ms, instead of 90 %. It follows a deploy at 2027-01-01 00:05:00 UTC: the start of orders.',
	]);
	assert.equal((await kept.ask('trace', { traceId: alert?.traceId ?? '' }))?.durationMs, 301);
});

for (const instance of ['one', 'two']) {
	test(`a deploy begins with the oldest batch of its run, also if that of process ${instance} arrives second`, async () => {
		using kept = new TestStore();
		const deployMs = kept.nowMs + 9_900;
		kept.nowMs += 10_100;
		kept.write([]);
		const calls = times(5, (trace) => ({ trace, attributes, durationMs: 301 }));
		kept.store.write([batchOf(calls, from(instance, 'first'), deployMs)], kept.nowMs - deployMs);
		await kept.store.tend();
		assert.partialDeepStrictEqual((await kept.ask('alerts')).rows, [
			{ sinceMs: deployMs, follows: { id: 'first', fromMs: deployMs, toMs: deployMs } },
		]);
		assert.partialDeepStrictEqual((await kept.ask('runs')).rows, [{ firstMs: deployMs }]);
	});
}

test('a service that is down raises one alert, which reaches a webhook over its outage and a restart', async () => {
	const posted: unknown[] = [];
	let status = 503;
	await using server = createServer(async (request, response) => {
		if (status === 200) posted.push(await json(request));
		response.writeHead(status, { connection: 'close' }).end();
	}).listen(0, '127.0.0.1');
	await once(server, 'listening');
	using kept = new TestStore({
		webhook: `http://127.0.0.1:${(server.address() as AddressInfo).port}/secret`,
	});
	const down = () =>
		({ kind: 'client', service: 'gateway', peer: 'orders', failed: true }) as const;
	kept.store.mark({
		id: 'f',
		kind: 'fault',
		text: 'kill orders',
		fromMs: kept.nowMs - 5,
		toMs: kept.nowMs + 30_000,
	});
	await serve(kept, 3, down);
	assert.deepEqual(kept.warnings.slice(1), [
		'The webhook does not take alerts (status 503). They are sent again.',
	]);
	kept.restart();
	status = 200;
	await serve(kept, 2, down);
	await serve(kept, 12, slow(0));
	assert.equal(posted.length, 2);
	assert.partialDeepStrictEqual(posted, [
		{ status: 'firing', id: 1, service: 'orders', follows: { text: 'kill orders' } },
		{ status: 'resolved', id: 1 },
	]);
});

/** Begins a fault in the middle of the current step. */
function inject(kept: TestStore, service: string): number {
	const fromMs = kept.nowMs + 4_000;
	const text = `delay ${service}`;
	kept.store.mark({
		id: text,
		kind: 'fault',
		text,
		fromMs,
		toMs: fromMs + 60_000,
		services: [service],
	});
	kept.nowMs += 5_000;
	return fromMs;
}

const strict = { 'flotilla.slo.latency_ms': 300, 'flotilla.slo.target': 0.99 };
const strictly = (count: number) => (call: number) => ({
	...slow(count)(call),
	attributes: strict,
});

test('a few slow calls after a start neither date a later miss nor make the start its cause', async () => {
	for (const broken of ['orders', 'users', undefined]) {
		using kept = new TestStore();
		await serve(kept, 1, strictly(2));
		await serve(kept, 3, strictly(0));
		const stepMs = kept.nowMs;
		const faultMs = broken && inject(kept, broken);
		await serve(kept, 1, strictly(3));
		await serve(kept, 1, strictly(20));
		const [alert, another] = (await kept.ask('alerts')).rows;
		assert.equal(another, undefined);
		// No bad call has touched `users`.
		assert.equal(alert?.follows?.text, broken === 'orders' ? 'delay orders' : undefined);
		assert.equal(alert?.sinceMs, broken === 'orders' ? faultMs : stepMs);
	}
});

test('two slow calls before an idle time do not hide the fault after it', async () => {
	using kept = new TestStore();
	kept.write(times(2, (trace) => ({ trace, attributes: strict, durationMs: 301 })));
	kept.nowMs += 40_000;
	const sinceMs = inject(kept, 'orders');
	await serve(kept, 1, strictly(20));
	assert.partialDeepStrictEqual((await kept.ask('alerts')).rows, [
		{ sinceMs, follows: { kind: 'fault' }, badCalls: 20 },
	]);
});

test('an open alert counts all calls since its start, also over a restart', async () => {
	using kept = new TestStore();
	await serve(kept, 1, strictly(5));
	await serve(kept, 39, strictly(10));
	kept.restart();
	await serve(kept, 10, strictly(20));
	assert.partialDeepStrictEqual((await kept.ask('alerts')).rows, [
		{ id: 1, calls: 1_000, badCalls: 595, reached: 0.405 },
	]);
});

test('a fault after a recovery gets an alert of its own, and one during a miss is not blamed', async () => {
	for (const between of [0, 20]) {
		using kept = new TestStore();
		await serve(kept, 1, strictly(20));
		await serve(kept, 2, strictly(between));
		const faultMs = inject(kept, 'orders');
		await serve(kept, 2, strictly(20));
		const { rows } = await kept.ask('alerts');
		assert.deepEqual(
			rows.map(({ follows, untilMs, badCalls }) => [follows?.kind, untilMs, badCalls]),
			between === 0
				? [
						['fault', undefined, 40],
						['deploy', faultMs, 20],
					]
				: [['deploy', undefined, 100]],
		);
	}
});

test('an SLO is listed before its first call', async () => {
	using kept = new TestStore();
	const labels = { 'rpc.service': 'orders@1', 'rpc.method': 'place', latency_ms: '300' };
	const announce = () =>
		kept.write([], { metrics: [metricOf('flotilla.slo.target', 'gauge', [{ labels, sum: 0.9 }])] });
	times(7, announce);
	const slo = { service: 'orders', operation: 'orders@1/place', latencyMs: 300, target: 0.9 };
	assert.deepEqual((await kept.ask('slos')).rows, [{ ...slo, calls: 0, reached: 1 }]);
	await serve(kept, 1, () => ({ name: slo.operation }));
	assert.deepEqual((await kept.ask('slos')).rows, [{ ...slo, calls: 20, reached: 1 }]);
});

test('a file of the previous version opens, and its open alert goes on', async () => {
	using kept = new TestStore();
	await serve(kept, 1, strictly(20));
	kept.restart(() => {
		using file = new DatabaseSync(kept.path);
		file.exec(`drop trigger forget_mark_services; drop table mark_services;
			update alerts set alert = json_remove(alert, '$.raisedMs', '$.settled', '$.calls', '$.badCalls')`);
	});
	assert.partialDeepStrictEqual((await kept.ask('alerts')).rows, [{ reached: 0 }]);
	inject(kept, 'orders');
	await serve(kept, 1, strictly(10));
	assert.partialDeepStrictEqual((await kept.ask('alerts')).rows, [{ id: 1, reached: 0.25 }]);
	assert.equal((await kept.ask('status')).isInMemory, false);
});
