import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { openConsole } from '@flotilla/console';
import { Console } from '@flotilla/console/contract';
import { openCollector } from '@flotilla/opentelemetry/collector';
import * as fc from 'fast-check';
import { httpClient } from 'flotilla/client';
import { TraceContext } from 'flotilla/internal';
import { Agent, request } from 'undici';
import { flotilla } from '../../../packages/cli/src/sim/testing-command.ts';
import { decodeJson, encode } from '../../../packages/opentelemetry/src/otlp/codec.ts';
import { logBody, runStock, scratch } from '../telemetry/testing-telemetry.ts';
import { fields, number, otlpRequest, text } from './testing-any-telemetry.ts';

/** A collector with its console, as in the data directory of an app. */
async function openObserved() {
	const opened = new AsyncDisposableStack();
	const { path } = opened.use(scratch());
	const directory = join(path, 'telemetry');
	const collector = opened.use(await openCollector({ directory, port: 0 }));
	const options = { collector, directory, isDevelopment: true, warn: assert.fail };
	opened.use(openConsole({ ...options, dataDirectories: () => [] }));
	const api = httpClient(Console, { baseUrl: collector.url });
	// A connection carries either OTLP or requests for the console.
	const dispatcher = opened.adopt(new Agent(), (agent) => agent.destroy());
	const send = async (signal: string, body: string | Uint8Array): Promise<number> => {
		const type = typeof body === 'string' ? 'application/json' : 'application/x-protobuf';
		const init = { method: 'POST', headers: { 'content-type': type }, body, dispatcher };
		const response = await request(`${collector.url}/v1/${signal}`, init);
		await response.body.dump();
		return response.statusCode;
	};
	return { path, collector, api, send, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}

type Observed = Awaited<ReturnType<typeof openObserved>>;

/** Calls every query of the store, and follows the names in its responses as the pages do. */
async function showAll({ api }: Observed, seen = new Set<string>()): Promise<void> {
	const isNew = (...key: unknown[]): boolean => seen.size < seen.add(JSON.stringify(key)).size;
	await Promise.all([api.history({}), api.processes({}), api.marks({}), api.alerts({})]);
	await api.slos({});
	assert.equal((await api.status({})).isInMemory, false);
	for (const { name: service } of (await api.map({})).nodes) {
		if (isNew('service', service)) await api.traces({ service });
	}
	for (const { traceId, spanCount } of (await api.traces({})).rows) {
		if (isNew('trace', traceId, spanCount)) assert.ok((await api.trace({ traceId })).trace);
	}
	for (const { service } of (await api.logs({})).rows) {
		if (isNew('logs', service)) assert.ok((await api.logs({ service })).rows.length > 0);
	}
	for (const { service, operation } of (await api.operations({})).rows) {
		if (!isNew('operation', service, operation)) continue;
		assert.ok((await api.history({ service, operation })).points.length > 0);
	}
	for (const { name } of (await api.metrics({})).rows) await api.metric({ name });
	for (const { id: run } of (await api.runs({})).rows) {
		if (isNew('run', run)) await api.operations({ run });
	}
}

// A failure stays in the store, so shrinking would find it in every smaller input too.
const runs = { numRuns: 12, endOnFailure: true };

test('the console and the commands show whatever the collector accepts over OTLP', async () => {
	await using observed = await openObserved();
	const { url } = observed.collector;
	const seen = new Set<string>();
	let accepted = 0;
	const requests = fc.array(fc.tuple(otlpRequest, fc.boolean()), { minLength: 6, maxLength: 6 });
	const property = fc.property(requests, async (all) => {
		for (const [{ signal, json }, isJson] of all) {
			const body = isJson ? json : encode(signal, decodeJson(signal, Buffer.from(json)));
			const status = await observed.send(signal, body);
			if (status === 200) accepted++;
			else assert.equal(status, 400);
		}
		await showAll(observed, seen);
	});
	await fc.assert(property, runs);
	assert.ok(accepted > runs.numRuns, `${accepted} requests were accepted`);
	const [trace] = (await observed.api.traces({})).rows;
	const commands = [['logs'], ['top'], ['traces'], ['traces', '--trace', String(trace?.traceId)]];
	for (const { code, stderr } of await Promise.all(
		commands.map((words) => flotilla(observed.path, ...words, '--url', url)),
	)) {
		assert.equal(code, 0, stderr);
	}
});

test('the console shows whatever an app records in its own process', async () => {
	await using observed = await openObserved();
	const records = fc.array(fc.record({ name: text, fields, number }), { minLength: 8 });
	const seen = new Set<string>();
	const property = fc.property(records, async (all) => {
		// Closing exports everything.
		await using fleet = await runStock(observed.path, observed.collector.feature);
		const { telemetry, host } = fleet;
		for (const { name, fields, number } of all) {
			const trace = TraceContext.root(host.random);
			const attributes = { [name]: number, name };
			const shape = { name, service: name, peer: name, outcome: name, attributes };
			telemetry.spans.add({ ...shape, kind: 'server' }, trace, host.clock.monotonicMs(), 1);
			telemetry.log('error', name, { ...fields, service: name }, trace);
			telemetry.metrics.counter(`odd${name}`, name, { [name]: name }).value += number;
		}
		await fleet.close();
		await showAll(observed, seen);
	});
	await fc.assert(property, { ...runs, numRuns: 3 });
});

test('the console shows rows that an earlier version stored unrepaired', async () => {
	await using observed = await openObserved();
	await observed.send('logs', logBody('first'));
	{
		using database = new DatabaseSync(join(observed.path, 'telemetry/telemetry.db'));
		const odd = String.raw`{"__proto__":"a","b\ud83d":"c\u0000","nan":null}`;
		const line = String.raw`{"timeMs":1,"level":"info","service":"unknown_service","instance":"a","message":"\ud83d","fields":${odd}}`;
		database.prepare('update logs set line = ?').run(line);
		database
			.prepare('update processes set services = ?, attributes = ?')
			.run(String.raw`["a\u0000"]`, odd);
	}
	await showAll(observed);
	assert.partialDeepStrictEqual((await observed.api.logs({})).rows, [
		{ message: '\ufffd', fields: { '(__proto__)': 'a', 'b\ufffd': 'c\ufffd', nan: 'null' } },
	]);
});
