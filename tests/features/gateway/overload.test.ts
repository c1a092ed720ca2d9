import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { openLoop, type Verdict } from '../../../benchmarks/src/overload/open-loop.ts';
import type { Role } from './overloaded-process.ts';
import { ReflectingClient } from './testing-grpc.ts';

const TIMEOUT_MS = 4_000;
const seconds = 3;

async function start(opened: AsyncDisposableStack, role: Role, callee = 0): Promise<number> {
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'overload-')));
	const file = new URL('./overloaded-process.ts', import.meta.url);
	const child = fork(file, [role, path, String(callee)]);
	opened.defer(async () => {
		child.kill('SIGKILL');
		await once(child, 'exit');
	});
	const [port] = await once(child, 'message');
	return port;
}

/** Each request has a new connection, which has to get through the accept queue. */
function getter(port: number, localAddress: string, path: string): () => Promise<Verdict> {
	return async () => {
		const sent = request({ host: '127.0.0.1', port, path, localAddress, agent: false }).end();
		const [response] = (await once(sent, 'response')) as [IncomingMessage];
		const body = await text(response);
		if (response.statusCode === 200 && !body.includes('"errors"')) return 'succeeded';
		const isRetryable = response.statusCode === 503 && response.headers['retry-after'] === '1';
		return isRetryable && body.includes('FLOTILLA_OVERLOADED') ? 'rejected' : 'failed';
	};
}

async function assertCalmBesideFlood(port: number, flooding: () => Promise<Verdict>) {
	const calmly = (path: string) =>
		openLoop([{ seconds, perSecond: 2 }], getter(port, '127.0.0.2', path));
	assert.equal(await flooding(), 'succeeded');
	const [flood, ...calm] = await Promise.all([
		openLoop([{ seconds, perSecond: 60 }], flooding),
		calmly('/v1/grind'),
		calmly('/health/live'),
	]);
	const counts = Object.groupBy(flood, ({ verdict }) => verdict);
	assert.equal(counts.failed, undefined);
	assert.ok((counts.rejected?.length ?? 0) > flood.length / 3, 'the flood is not rejected');
	assert.ok((counts.succeeded?.length ?? 0) > flood.length / 10, 'little work is done');
	assert.ok(flood.every(({ latencyMs }) => latencyMs < TIMEOUT_MS));
	assert.ok(calm.flat().every(({ verdict }) => verdict === 'succeeded'));
}

test('a saturated gateway rejects a flood in time, and serves other clients and health checks', async () => {
	await using opened = new AsyncDisposableStack();
	const port = await start(opened, 'both');
	await assertCalmBesideFlood(port, getter(port, '127.0.0.1', '/v1/grind'));
});

test('work that is deferred to the database does not keep connections in the accept queue', async () => {
	await using opened = new AsyncDisposableStack();
	const port = await start(opened, 'both');
	await assertCalmBesideFlood(port, getter(port, '127.0.0.1', '/v1/sift'));
});

test('a saturated service behind an idle gateway rejects the flood, and not the other client', async () => {
	await using opened = new AsyncDisposableStack();
	const port = await start(opened, 'gateway', await start(opened, 'service'));
	await assertCalmBesideFlood(port, getter(port, '127.0.0.1', '/v1/grind'));
});

test('a flood over GraphQL and gRPC is rejected, too', async () => {
	await using opened = new AsyncDisposableStack();
	const port = await start(opened, 'both');
	using client = await ReflectingClient.open(`http://127.0.0.1:${port}`, ['mill.v1.Mill']);
	const overGraphql = getter(port, '127.0.0.1', '/graphql?query=%7BmillGrind%7D');
	const overGrpc = () =>
		client.call('mill.v1.Mill/Grind', {}).then(
			(): Verdict => 'succeeded',
			({ code }): Verdict => (code === 8 ? 'rejected' : 'failed'),
		);
	let count = 0;
	await assertCalmBesideFlood(port, () => (count++ % 2 === 0 ? overGraphql() : overGrpc()));
});

/** Asserts that another client is served at once while a process has about four seconds of work from `attack`. */
async function assertServedDuring(port: number, attack: () => void): Promise<void> {
	const calm = getter(port, '127.0.0.2', '/v1/grind');
	assert.equal(await calm(), 'succeeded');
	attack();
	const samples = await openLoop([{ seconds: 1, perSecond: 5 }], calm);
	assert.ok(
		samples.every(({ verdict, latencyMs }) => verdict === 'succeeded' && latencyMs < 2_000),
	);
}

test('bodies that come after their heads wait for another turn', async () => {
	await using opened = new AsyncDisposableStack();
	const port = await start(opened, 'both');
	const head = 'POST /v1/mix HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\n';
	const sockets = Array.from({ length: 200 }, () => {
		const socket = opened.adopt(connect(port, '127.0.0.1'), (one) => void one.destroy());
		socket.write(`${head}content-length: 7\r\nexpect: 100-continue\r\n\r\n`);
		return socket;
	});
	await Promise.all(sockets.map((socket) => once(socket, 'data')));
	await assertServedDuring(port, () => {
		for (const socket of sockets) socket.write('{"n":1}');
	});
});

test('the operations of one GraphQL request take turns with other clients', async () => {
	await using opened = new AsyncDisposableStack();
	const port = await start(opened, 'both');
	const fields = Array.from({ length: 200 }, (_, n) => `a${n}:millWeigh(n:${n})`);
	const many = getter(port, '127.0.0.1', `/graphql?query=%7B${fields.join(',')}%7D`);
	await assertServedDuring(port, () => void many().catch(() => {}));
});
