import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { gateway, listen } from '@flotilla/gateway';
import { limits, openTelemetry } from '@flotilla/opentelemetry';
import { embeddedCollector, openCollector } from '@flotilla/opentelemetry/collector';
import { Client, credentials, status } from '@grpc/grpc-js';
import { app, contract, service } from 'flotilla';
import type { LogRecord } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { logBody, postLogs, runStock, Stock, scratch, until } from './testing-telemetry.ts';

test('the collector takes bodies up to its limits, and keeps nothing of a rejected request', async () => {
	using directory = scratch();
	await using collector = await openCollector({
		directory: directory.path,
		port: 0,
		token: 'secret',
	});
	const gzip = { 'content-encoding': 'gzip' };
	const rejected = logBody('rejected');
	for (const [wanted, body, headers] of [
		[200, logBody('packed').padEnd(limits.packedBytes)],
		[413, rejected.padEnd(limits.packedBytes + 1)],
		[413, gzipSync(rejected.padEnd(limits.unpackedBytes + 1)), gzip],
		[200, gzipSync(logBody('unpacked').padEnd(limits.unpackedBytes)), gzip],
		[400, rejected, gzip],
		[400, rejected.slice(0, -1)],
		[400, rejected, { 'content-type': 'application/x-protobuf' }],
		[415, rejected, { 'content-type': 'text/plain' }],
		[415, rejected, { 'content-encoding': 'br' }],
		[401, rejected, { authorization: 'Bearer guess' }],
		[403, rejected, { origin: 'https://example.com' }],
	] as const) {
		assert.equal(
			await postLogs(collector.url, body, { authorization: 'Bearer secret', ...headers }),
			wanted,
		);
	}
	assert.deepEqual(
		(await collector.store.logs({})).rows.map(({ message }) => message),
		['unpacked', 'packed'],
	);
	await assert.rejects(openCollector({ directory: directory.path, port: 0 }), {
		code: 'FLOTILLA_LOCKED',
	});
});

test('a collector closes its directory to other users, and rejects one that they share', async () => {
	using directory = scratch();
	chmodSync(directory.path, 0o755);
	await (await openCollector({ directory: directory.path, port: 0 })).close();
	assert.equal(statSync(directory.path).mode & 0o777, 0o700);
	using shared = scratch();
	writeFileSync(join(shared.path, 'console-token'), 'planted');
	chmodSync(shared.path, 0o777);
	await assert.rejects(openCollector({ directory: shared.path, port: 0 }), {
		code: 'FLOTILLA_DISK_DENIED',
	});
});

test('unfinished bodies of an address are bounded, and free their room when they break', async () => {
	using directory = scratch();
	await using collector = await openCollector({ directory: directory.path, port: 0 });
	const part = Buffer.alloc(4_000_000, ' ');
	const sockets = Array.from({ length: 8 }, () =>
		connect(collector.listener.address).on('error', () => {}),
	);
	for (const socket of sockets) {
		socket.write(
			'POST /v1/logs HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: 4000001\r\n\r\n',
		);
		if (!socket.write(part)) await once(socket, 'drain');
	}
	const post = () => postLogs(collector.url, '{}'.padEnd(2_000_000));
	await until(async () => (await post()) === 429 || sockets.some(({ bytesRead }) => bytesRead > 0));
	for (const socket of sockets) {
		assert.match(String(socket.read() ?? '429'), /429/);
		socket.destroy();
	}
	await until(async () => (await post()) === 200);
});

test('one port serves OTLP by HTTP, OTLP by gRPC, and a gateway that starts at the first visit', async (t) => {
	using directory = scratch();
	await using collector = await openCollector({ directory: directory.path, port: 0 });
	const client = new Client(new URL(collector.url).host, credentials.createInsecure(), {
		'grpc.default_compression_algorithm': 2,
	});
	t.after(() => client.close());
	const same = (bytes: Buffer): Buffer => bytes;
	const call = (method: string, hex: string) =>
		new Promise((resolve) =>
			client.makeUnaryRequest(
				`/opentelemetry.proto.collector.logs.v1.LogsService/${method}`,
				same,
				same,
				Buffer.from(hex, 'hex'),
				(error) => resolve(error?.code),
			),
		);
	assert.equal(await call('Export', '0a0a120812062a040a026869'), undefined);
	assert.equal(await call('Export', '0aff'), status.INVALID_ARGUMENT);
	assert.equal(await call('Import', ''), status.UNIMPLEMENTED);
	assert.equal(await postLogs(collector.url, logBody('ho')), 200);
	assert.deepEqual(
		(await collector.store.logs({})).rows.map(({ message }) => message),
		['ho', 'hi'],
	);
	const visit = fetch(`${collector.url}/v1/stock/tea`);
	await collector.visited;
	await using fleet = await runStock(directory.path, collector.feature);
	await using _ = await gateway(fleet, { listener: collector.listener, docs: false });
	assert.ok((await visit).ok);
});

test('no request of HTTP/2 that ends together with its headers ends the collector', async () => {
	using directory = scratch();
	await using collector = await openCollector({
		directory: directory.path,
		port: 0,
		token: 'secret',
	});
	const frame = (type: number, flags: number, stream: number, body: readonly number[]) =>
		Buffer.from([0, 0, body.length, type, flags, 0, 0, 0, stream, ...body]);
	const text = (one: string) => [one.length, ...Buffer.from(one)];
	const [reset, goAway] = [frame(3, 0, 1, [0, 0, 0, 2]), frame(7, 0, 0, [0, 0, 0, 0, 0, 0, 0, 2])];
	const path = '/opentelemetry.proto.collector.logs.v1.LogsService/Export';
	const post = { ':method': 'POST', ':scheme': 'http', ':authority': 'a', ':path': path };
	for (const headers of [
		post,
		{ ...post, expect: '100-continue' },
		{ ...post, expect: 'more' },
		{ ':method': 'CONNECT', ':authority': 'a' },
	]) {
		const block = Object.entries(headers).flatMap((field) => [0, ...field.flatMap(text)]);
		for (const end of [reset, goAway]) {
			const socket = connect(collector.listener.address).on('error', () => {});
			const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
			socket.end(Buffer.concat([preface, frame(4, 0, 0, []), frame(1, 4, 1, block), end]));
			await new Promise((resolve) => socket.resume().on('close', resolve));
		}
	}
	assert.equal(await postLogs(collector.url, '{}', { authorization: 'Bearer secret' }), 200);
});

test('telemetry waits for an unavailable collector, and distinguishes failures from rejections', async () => {
	using directory = scratch();
	// A port whose connections break, until it leads to a collector.
	await using door = await listen({ port: 0 });
	await using collector = await openCollector({
		directory: directory.path,
		port: 0,
		token: 'secret',
	});
	const records: LogRecord[] = [];
	door.attach((socket) => {
		const end = () => socket.destroy();
		if (!records.some(({ message }) => message.includes('collector'))) socket.once('data', end);
		else
			socket
				.on('error', end)
				.pipe(connect(collector.listener.address).on('error', end))
				.pipe(socket);
	});
	const telemetry = openTelemetry({ url: door.url, headers: { authorization: 'Bearer secret' } });
	await using fleet = await runStock(directory.path, telemetry, records);
	for (const sku of ['tea', 'none', 'bug'])
		await fleet
			.client(Stock)
			.count({ sku })
			.catch(() => {});
	const { store } = collector;
	const { traceId = '' } = await until(
		async () => (await store.logs({ text: 'shelf fell' })).rows[0],
	);
	assert.partialDeepStrictEqual(await store.trace({ traceId }), {
		spans: [{ service: 'stock', failed: true, outcome: 'FLOTILLA_HANDLER_FAILED' }],
		logs: [{ message: 'counting', fields: { sku: 'bug' } }, { level: 'error' }],
	});
	assert.partialDeepStrictEqual((await store.operations({})).rows, [{ calls: 3, failed: 1 }]);
	assert.partialDeepStrictEqual((await store.slos({})).rows, [
		{ latencyMs: 60_000, reached: 2 / 3 },
	]);
	assert.equal(records.filter(({ message }) => message.includes('collector')).length, 1);
});

test('spans that a receiver rejects are counted and reported, and a throttled signal waits', async () => {
	using directory = scratch();
	const seen = { logs: 0, metrics: '' };
	// partial_success { rejected_spans: 1, error_message: "over quota" }
	const partial = Buffer.from([0x0a, 14, 0x08, 1, 0x12, 10, ...Buffer.from('over quota')]);
	await using receiver = createServer(async (request, response) => {
		const body = Buffer.concat(await request.toArray());
		if (request.url === '/v1/metrics') seen.metrics += body.toString('latin1');
		if (request.url !== '/v1/logs')
			return void response.end(request.url === '/v1/traces' ? partial : 'OK');
		seen.logs++;
		response.writeHead(429, { 'retry-after': '600' }).end();
	}).listen(0, '127.0.0.1');
	await once(receiver, 'listening');
	const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
	const records: LogRecord[] = [];
	await using fleet = await runStock(directory.path, openTelemetry({ url }), records);
	await fleet.client(Stock).count({ sku: 'tea' });
	await until(
		async () =>
			seen.logs > 0 && records.some(({ fields }) => /over quota|429/.test(String(fields.error))),
	);
	await fleet.close();
	assert.equal(seen.logs, 1);
	assert.match(seen.metrics, /flotilla\.telemetry\.dropped/);
});

test('a collector that never responds holds up neither calls nor the end of a process', async () => {
	using directory = scratch();
	await using silent = await listen({ port: 0 });
	await using fleet = await runStock(directory.path, openTelemetry({ url: silent.url }));
	await new Promise<void>((resolve) =>
		silent.attach((socket) => resolve(void socket.on('error', () => {}).unref())),
	);
	await fleet.client(Stock).count({ sku: 'tea' });
});

test('an app keeps its telemetry though port and directory are taken, and reports lines that it drops', async () => {
	using directory = scratch();
	await using taken = await listen({ port: 0 });
	writeFileSync(join(directory.path, 'file'), '');
	const own = embeddedCollector({
		directory: join(directory.path, 'file'),
		port: taken.address.port,
	});
	await using fleet = await runStock(directory.path, own.feature);
	const { store, url } = own.collector ?? assert.fail();
	assert.notEqual(url, taken.url);
	for (let count = 0; count < 1_500; count++) fleet.telemetry.log('info', 'chatter');
	fleet.telemetry.log('error', 'important');
	await until(async () =>
		(await store.status({})).warnings.some((one) => one.includes('dropped 500')),
	);
	assert.equal((await store.logs({ text: 'important' })).rows.length, 1);
	assert.equal((await store.status({})).isInMemory, true);
});

test('an impossible SLO, URL or header is rejected', async () => {
	using directory = scratch();
	const Bad = contract('bad', {
		version: 1,
		queries: { get: { slo: { latencyMs: 300, target: 99 } } },
	});
	const bad = app('bad', [service(Bad, () => ({ queries: { get: () => {} } }))]);
	await assert.rejects(
		run(bad, { dataDir: directory.path }),
		/bad@1\/get is invalid.*between 0 and 1/,
	);
	for (const options of [
		{ url: 'localhost:4318' },
		{ url: 'http://a:b@c' },
		{ url: 'http://c', headers: { 'a b': '' } },
	]) {
		assert.throws(() => openTelemetry(options), { code: 'FLOTILLA_CONFIGURATION' });
	}
});

test('connections and searches beyond their limits are rejected, until others end', async (t) => {
	t.mock.property(limits, 'connections', 4);
	using directory = scratch();
	await using collector = await openCollector({ directory: directory.path, port: 0 });
	const sockets = [1, 2].map(() => connect(collector.listener.address));
	await Promise.all(sockets.map((socket) => once(socket, 'connect')));
	await assert.rejects(postLogs(collector.url, '{}'));
	for (const socket of sockets) socket.destroy();
	await until(() => postLogs(collector.url, '{}').catch(() => {}));

	const searches = Array.from({ length: limits.searches }, () => collector.store.logs({}));
	await assert.rejects(collector.store.logs({}), { code: 'FLOTILLA_OVERLOADED' });
	await Promise.all(searches);
	await collector.store.logs({});
});
