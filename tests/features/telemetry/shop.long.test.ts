import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { openCollector, openStore, type Store } from '@flotilla/opentelemetry/collector';
import type { Trace } from '@flotilla/opentelemetry/queries';
import { askAt } from '../../../examples/shop/app/src/testing-http.ts';
import { RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';
import { prometheus, scrape } from './testing-prometheus.ts';
import { scratch, until } from './testing-telemetry.ts';

const source = (name: string): string =>
	fileURLToPath(new URL(`../../../examples/shop/app/src/${name}`, import.meta.url));

/** Returns the id of the order's trace. */
async function order(url: string): Promise<string> {
	const me = { email: 'ada@example.com', password: 'analytical engine' };
	await askAt(url, 'POST /v1/users', { body: { ...me, name: 'Ada' } });
	const { token } = (await askAt(url, 'POST /v1/sessions', { body: me })).body;
	const body = { lines: [{ sku: 'TEA-001', quantity: 1 }] };
	const { status, headers } = await askAt(url, 'POST /v1/orders', {
		token,
		body,
		headers: { 'idempotency-key': 'one' },
	});
	assert.ok(status < 300, `${status}`);
	return headers.get('traceparent')?.split('-')[1] ?? '';
}

/** Waits until parents lead from such a span to the request. Other spans may lack theirs, which a kill has cut short. */
function wholeTrace(store: Store, traceId: string, last: RegExp, failed = false): Promise<Trace> {
	return until(async () => {
		const trace = await store.trace({ traceId });
		const byId = new Map(trace?.spans.map((one) => [one.spanId, one]));
		let span = trace?.spans.find((one) => last.test(one.name) && one.failed === failed);
		while (span?.parentId !== undefined) span = byId.get(span.parentId);
		return span?.name === 'POST /v1/orders' ? trace : null;
	});
}

test("in one process, an order's trace reaches its receipt over kill -9", async () => {
	using directory = scratch();
	let status = 503;
	await using mail = createServer((_, response) => response.writeHead(status).end()).listen(
		0,
		'127.0.0.1',
	);
	await once(mail, 'listening');
	const variables = {
		FLOTILLA_PORT: '0',
		FLOTILLA_DATA: 'data',
		SHOP_MAIL_URL: `http://127.0.0.1:${(mail.address() as AddressInfo).port}`,
	};
	const start = () =>
		new RunningCommand({ directory: directory.path, variables }, 'run', source('main.ts'));
	const open = () =>
		openStore({ directory: join(directory.path, 'data/telemetry'), readOnly: true });
	await using first = start();
	const traceId = await order(await first.url());
	await using store = await until(() => open().catch(() => undefined));
	await until(() => store.status({}).catch(() => undefined));
	await wholeTrace(store, traceId, /receipt/, true);
	process.kill(Number(readFileSync(join(directory.path, 'data/pid'), 'utf8')), 'SIGKILL');
	await first.ended();
	status = 200;
	await using _second = start();
	const { spans, services } = await wholeTrace(store, traceId, /receipt/);
	assert.ok(
		new Set(services).isSupersetOf(
			new Set(['gateway', 'orders', 'products', 'payments', 'mailer']),
		),
	);
	assert.partialDeepStrictEqual(spans, [
		{ name: 'mailer@1/receipt', kind: 'consumer', failed: true },
		{ name: 'mailer@1/receipt', failed: false },
	]);
	assert.equal((await store.runs({})).rows.length, 2);
});

test("in four processes, an order's trace reaches its last delivery over a restart", async (t) => {
	using directory = scratch();
	await using collector = await openCollector({
		directory: join(directory.path, 'telemetry'),
		port: 0,
	});
	await using running = new AsyncDisposableStack();
	const { store } = collector;
	const start = starter(directory.path, collector.url, running);
	await Promise.all([start('users,products'), start('orders')]);
	const [gateway, payments] = await Promise.all([start('none'), start('payments')]);
	const ports = () =>
		['users,products', 'orders', 'payments', 'none'].map(
			(data): string =>
				JSON.parse(readFileSync(join(directory.path, data, 'operations.json'), 'utf8')).url,
		);
	for (const url of ports()) await until(async () => (await fetch(`${url}/health/ready`)).ok);
	await payments.command.stop('SIGTERM');
	const traceId = await order(gateway.url);
	await start('payments');
	const { spans } = await wholeTrace(store, traceId, /^orders on payments/);
	assert.equal(new Set(spans.map(({ instance }) => instance)).size, 4);
	const edges = (await store.map({})).edges.map(
		({ from, to, kind, calls }) => `${from} ${to} ${kind} ${calls}`,
	);
	for (const one of ['orders products call 1', 'payments orders message 1'])
		assert.ok(edges.includes(one), edges.join());

	const skip = prometheus === '' && 'needs npm run engines -- prometheus';
	await t.test('promtool is silent, and Prometheus scrapes every process', { skip }, async () => {
		for (const url of ports()) {
			const input = await (await fetch(`${url}/metrics`)).text();
			const { status, stdout, stderr } = spawnSync(
				join(prometheus, '../promtool'),
				['check', 'metrics'],
				{ input, encoding: 'utf8' },
			);
			assert.deepEqual([status, stdout + stderr], [0, '']);
		}
		const ask = await scrape(directory.path, ports(), running);
		const count = async (query: string) => (await ask(query)).length;
		for (const query of [
			'process_cpu_time_seconds_total > 0',
			'v8js_memory_heap_used_bytes > 0',
			'flotilla_calls_active',
			'nodejs_eventloop_utilization_ratio > 0',
			'nodejs_eventloop_delay_p99_seconds',
		]) {
			await until(async () => (await count(query)) === 4);
		}
		assert.ok((await count('flotilla_breakers_open and flotilla_bulkhead_utilization_ratio')) > 0);
	});
});

/** Makes a function that starts some services of the shop, and enters them in the registry. */
function starter(directory: string, telemetry: string, running: AsyncDisposableStack) {
	const instances: Record<string, object[]> = {};
	const registry = join(directory, 'registry.json');
	const config = {
		app: source('app-by-events.ts'),
		port: 0,
		transport: { registry, token: 'the secret of this test' },
	};
	writeFileSync(
		join(directory, 'config.mjs'),
		`import { customerTokens } from ${JSON.stringify(source('customer-tokens.ts'))};
		export default { ...${JSON.stringify(config)}, auth: { verifier: customerTokens } };`,
	);
	return async (serve: string) => {
		const args = [
			'--config',
			'config.mjs',
			'--serve',
			serve,
			'--data',
			serve,
			'--telemetry',
			telemetry,
		];
		const command = running.use(new RunningCommand({ directory }, 'run', ...args, '--json'));
		const { url, address } = JSON.parse(await command.says('stdout', /^.*\n/));
		for (const name of address ? serve.split(',') : [])
			instances[name] = [{ host: '127.0.0.1', port: Number(address.split(':')[1]) }];
		writeFileSync(`${registry}.new`, JSON.stringify(instances));
		renameSync(`${registry}.new`, registry);
		return { command, url };
	};
}
