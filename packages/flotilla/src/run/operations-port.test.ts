import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { get } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { administer } from '../admin/administer.ts';
import { adminContract } from '../admin/contract.ts';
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

test('a process without a gateway serves its health and metrics to operators', async () => {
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

test('a port on the loopback address shows nothing under the domain of a page', async () => {
	await using worker = await open();
	const statusOf = async (route: string, host: string): Promise<number | undefined> => {
		const sent = get(`${worker.fleet.operationsUrl}${route}`, { headers: { host }, agent: false });
		const [response] = await once(sent, 'response');
		return response.resume().statusCode;
	};
	for (const route of ['/metrics', '/health/ready']) {
		for (const host of ['page.example:9090', 'localhost.page.example', '127.0.0.1.page.example'])
			assert.equal(await statusOf(route, host), 403, host);
	}
	for (const host of ['localhost:9190', '127.0.0.1', '[::1]:9090'])
		assert.equal(await statusOf('/metrics', host), 200, host);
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

const Letter = z.object({ text: z.string().min(1) });
const MailAdmin = adminContract('mail', {
	scope: 'process',
	queries: { list: { description: 'List the letters.', input: z.object({}), output: Letter } },
	commands: {
		post: { description: 'Post a letter.', input: Letter, output: Letter },
		burn: { description: 'Fail.', input: z.object({}), output: Letter },
	},
});

const mailbox: FeatureFactory = () => {
	const letters: { text: string }[] = [];
	const admin = () =>
		administer(MailAdmin, {
			queries: { list: (_, page) => page.slice(letters, ({ text }) => [text]) },
			commands: {
				post: (letter) => void letters.push(letter),
				burn: () => Promise.reject(new Error('it burns')),
			},
		});
	return { admin };
};

const adminToken = 'a-secret-of-the-operators';
const posting = (token: string, request: object = {}): RequestInit => ({
	method: 'POST',
	headers: { authorization: `Bearer ${token}` },
	body: JSON.stringify(request),
});

test('the operator API accepts the token in the data directory and the configured one, and no other', async () => {
	await using post = await open({ adminToken }, [feature({ name: 'mailbox', create: mailbox })]);
	const file = join(post.dataDir, 'operations.json');
	assert.equal((await stat(file)).mode & 0o777, 0o600);
	const description = await readFile(file, 'utf8');
	assert.ok(!description.includes(adminToken));
	const { url, token, processId } = JSON.parse(description);
	assert.deepEqual([url, processId], [post.fleet.operationsUrl, process.pid]);
	const send = (text: string, as: string) =>
		post.ask('/admin/mail/post', posting(as, { input: { text } }));
	for (const wrong of ['', 'guessed', 'undefined', `${adminToken}x`, adminToken.slice(0, -1)]) {
		assert.equal((await send('forged', wrong)).status, 401);
	}
	assert.equal((await send('first', token)).status, 200);
	assert.equal((await send('second', adminToken)).status, 200);
	assert.equal((await send('', token)).status, 422);
	assert.partialDeepStrictEqual(
		await (await post.ask('/admin/mail/list', posting(token, { limit: 1 }))).json(),
		{
			items: [{ text: 'first' }],
			hasMore: true,
		},
	);
	assert.equal((await send('x'.repeat(runLimits.adminBodyLength), token)).status, 413);
	assert.equal((await post.ask('/admin/mail/burn', posting(token))).status, 500);
	assert.equal((await post.ask('/admin/mail/lost', posting(token))).status, 404);
	assert.equal((await post.ask('/admin/mail/list', posting(token, { limt: 1 }))).status, 422);
});

test('a weak operator token is rejected at the start, without being shown', async () => {
	for (const weak of ['short', 'long enough, but with spaces']) {
		await assert.rejects(
			open({ adminToken: weak }),
			({ message }: Error) => /'adminToken'/.test(message) && !message.includes(weak),
		);
	}
});

test('only the loopback address reaches the port, and no other spelling of a route skips the token', async () => {
	await using post = await open({}, [feature({ name: 'mailbox', create: mailbox })]);
	const { port } = new URL(post.fleet.operationsUrl ?? '');
	const signal = AbortSignal.timeout(2_000);
	await assert.rejects(fetch(`http://127.0.0.2:${port}/metrics`, { signal }));
	for (const path of ['mail/list', 'mail/list?/metrics', 'survey', 'run'])
		assert.equal((await post.ask(`/admin/${path}`, posting('undefined'))).status, 401, path);
	for (const path of ['//admin/mail/list', '/%61dmin/mail/list', '/metrics/..%2fadmin/mail/list'])
		assert.equal((await post.ask(path, posting(''))).status, 404, path);
	assert.equal((await post.ask('/admin/mail/list')).status, 404);
	const body = 'x'.repeat(runLimits.operationsBodyLength + 1);
	assert.equal((await post.ask('/admin/aggregates/import', { method: 'POST', body })).status, 413);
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
