import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { nodeLimits } from '../node/limits.ts';
import { app } from '../service/app.ts';
import { type FeatureFactory, feature } from '../service/feature.ts';
import type { Feature } from '../service/uses.ts';
import { HealthCheck } from './health.ts';
import { runLimits } from './limits.ts';
import { run } from './run.ts';
import type { RunOptions } from './run-options.ts';

async function open(options: Partial<RunOptions> = {}, features: readonly Feature[] = []) {
	const opened = new AsyncDisposableStack();
	const dataDir = await mkdtemp(join(tmpdir(), 'operations-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const fleet = opened.use(
		await run(app('tested', [], { features }), { dataDir, logLevel: 'error', ...options }),
	);
	const ask = (route: string, init?: RequestInit) => fetch(`${fleet.operationsUrl}${route}`, init);
	return { fleet, dataDir, ask, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}

test('a process without a gateway tells its operators its health and metrics', async () => {
	await using worker = await open();
	assert.deepEqual(await (await worker.ask('/health/live')).json(), { live: true });
	await worker.fleet.ready();
	const ready = await worker.ask('/health/ready');
	assert.deepEqual([ready.status, await ready.json()], [200, { ready: true, parts: [] }]);
	worker.fleet.telemetry.metrics.counter('tested_total', 'Tests.', {}).value++;
	const metrics = await worker.ask('/metrics');
	assert.match(metrics.headers.get('content-type') ?? '', /^text\/plain; version=0\.0\.4/);
	assert.match(await metrics.text(), /^tested_total 1$/m);
	const unknown = await worker.ask('/metric');
	assert.equal(unknown.status, 404);
	assert.match(await unknown.text(), /GET \/metrics/);
});

test('readiness probes reuse a recent check, and a direct question does not', async (t) => {
	await using worker = await open();
	t.mock.method(worker.fleet.host.clock, 'monotonicMs', () => 0);
	const { mock } = t.mock.method(HealthCheck.prototype, 'run');
	await worker.fleet.health();
	await worker.ask('/health/ready');
	assert.equal(mock.callCount(), 1);
	await worker.fleet.health();
	assert.equal(mock.callCount(), 2);
});

const mailbox: FeatureFactory = () => {
	const letters: string[] = [];
	return {
		operations: {
			'GET /letters': async ({ query }) => letters.slice(0, Number(query.get('limit'))),
			'POST /letters': async ({ body }) => {
				if (body === '') throw new FlotillaError('FLOTILLA_INPUT_INVALID', 'A letter is empty.');
				letters.push(body);
			},
			'POST /fire': () => Promise.reject(new Error('it burns')),
		},
	};
};

test('a feature serves operators who can read the data folder, and nobody else', async () => {
	await using post = await open({}, [feature({ name: 'mailbox', create: mailbox })]);
	const file = join(post.dataDir, 'operations.json');
	assert.equal((await stat(file)).mode & 0o777, 0o600);
	const { url, token, processId } = JSON.parse(await readFile(file, 'utf8'));
	assert.deepEqual([url, processId], [post.fleet.operationsUrl, process.pid]);
	const headers = { authorization: `Bearer ${token}` };
	for (const refused of [{}, { authorization: 'Bearer guessed' }]) {
		const init = { method: 'POST', headers: refused, body: 'forged' };
		assert.equal((await post.ask('/letters', init)).status, 401);
	}
	const send = (body: string) => post.ask('/letters', { method: 'POST', headers, body });
	assert.deepEqual(await (await send('first')).json(), null);
	await send('second');
	assert.deepEqual(await (await post.ask('/letters?limit=1', { headers })).json(), ['first']);
	assert.equal((await send('')).status, 422);
	assert.equal((await send('x'.repeat(65_537))).status, 413);
	assert.equal((await post.ask('/fire', { method: 'POST', headers })).status, 500);
});

test('only the loopback address reaches the port, and no other spelling of a route skips the token', async () => {
	await using post = await open({}, [feature({ name: 'mailbox', create: mailbox })]);
	const { port } = new URL(post.fleet.operationsUrl ?? '');
	const signal = AbortSignal.timeout(2_000);
	await assert.rejects(fetch(`http://127.0.0.2:${port}/metrics`, { signal }));
	assert.equal((await post.ask('/letters', { method: 'HEAD' })).status, 401);
	assert.equal((await post.ask('/letters?/metrics')).status, 401);
	for (const path of ['//letters', '/%6cetters', '/metrics/..%2fletters'])
		assert.equal((await post.ask(path)).status, 404, path);
	const body = 'x'.repeat(runLimits.operationsBodyLength + 1);
	assert.equal((await post.ask('/aggregates/import', { method: 'POST', body })).status, 413);
});

test('a client cannot pile up responses by pipelining its requests', async () => {
	await using worker = await open();
	const { hostname, port } = new URL(worker.fleet.operationsUrl ?? '');
	const socket = connect(Number(port), hostname).on('error', () => {});
	const request = 'GET /metrics HTTP/1.1\r\nhost: a\r\n';
	socket.write(`${`${request}\r\n`.repeat(100)}${request}connection: close\r\n\r\n`);
	let text = '';
	await new Promise((resolve) => socket.on('data', (part) => (text += part)).on('close', resolve));
	assert.ok(text.split('200 OK').length <= 2);
});

test('clients that hold many connections keep out no health check', async () => {
	await using worker = await open();
	const { hostname, port } = new URL(worker.fleet.operationsUrl ?? '');
	const held = Array.from({ length: nodeLimits.operationsConnections + 10 }, () =>
		connect(Number(port), hostname),
	);
	for (const socket of held) {
		socket.on('error', () => {});
		socket.write('GET /health/live HTTP/1.1\r\n');
	}
	await Promise.all(held.map((socket) => once(socket, 'connect')));
	try {
		assert.equal((await worker.ask('/health/live')).status, 200);
	} finally {
		for (const socket of held) socket.destroy();
	}
});

test('the operations port can be chosen, switched off, and ends with its process', async () => {
	await using first = await open();
	const port = Number(new URL(first.fleet.operationsUrl ?? '').port);
	const operations = { host: '127.0.0.1', port };
	await assert.rejects(open({ operations }), { code: 'FLOTILLA_ADDRESS_IN_USE' });
	await first.fleet.close();
	assert.ok(!(await readdir(first.dataDir)).includes('operations.json'));
	await using second = await open({ operations });
	assert.equal(second.fleet.operationsUrl, `http://127.0.0.1:${port}`);
	await using none = await open({ operations: false });
	assert.equal(none.fleet.operationsUrl, undefined);
});
