// The defaults of the limits lie above ordinary large work.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { bearerToken, gateway } from '@flotilla/gateway';
import { app, contract, service } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { type RunOptions, run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { defaultLimits } from '../../../packages/flotilla/src/limits.ts';
import { Bench } from './testing-lab.ts';

const Row = z.object({ id: z.int(), name: z.string(), note: z.string() });
const Rows = z.object({ rows: z.array(Row) });
const rowsOf = (length: number) =>
	Array.from({ length }, (_, id) => ({ id, name: `name ${id}`, note: 'ü'.repeat(27) }));

const Imports = contract('imports', {
	version: 1,
	commands: {
		load: { input: Rows, output: z.int(), http: 'POST /imports', auth: 'public' },
		count: { input: Rows },
		loadInSteps: { input: Rows, output: z.int() },
	},
	queries: { list: { output: Rows, http: 'GET /rows', auth: 'public' } },
});

const counted = Promise.withResolvers<number>();
const imports = service(
	Imports,
	{ migrations: [], needs: { imports: Imports } },
	({ read, saga, tx }) => ({
		commands: {
			load: ({ rows }) =>
				tx((t) => {
					if (rows.length > 10_000) t.enqueue.imports.count({ rows });
					return rows.length;
				}),
			count: ({ rows }) => counted.resolve(rows.length),
			loadInSteps: ({ rows }) => saga((s) => s.step('count', () => rows.length)),
		},
		queries: {
			list: () =>
				read(async (t) => ({
					rows: await t.all(Row)`
					with recursive ids (id) as (select 1 union all select id + 1 from ids where id < 20000)
					select id, 'name' as name, 'note' as note from ids`,
				})),
		},
	}),
);

// The gateway is in another process than the service.
const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
async function start(options: Partial<RunOptions>) {
	const dataDir = opened.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-large-'))).path;
	return opened.use(
		await run(app('imports', [imports]), { dataDir, logLevel: 'error', ...options }),
	);
}
const token = 'the-token-of-this-test-and-of-no-other-one';
const listen = { host: '127.0.0.1', port: 0 };
const { address = assert.fail() } = await start({
	transport: { token, listen, registry: staticRegistry({}) },
});
const edge = await start({
	serve: [],
	transport: { token, registry: staticRegistry({ imports: [address] }) },
});
const auth = bearerToken({ token, principal: { subject: 'ada', issuer: 'test', scopes: [] } });
const { url } = opened.use(await gateway(edge, { port: 0, auth, graphql: true }));
const [user, guest] = [
	httpClient(Imports, { baseUrl: url, token: () => token }),
	httpClient(Imports, { baseUrl: url }),
];

async function post(path: string, body: unknown, headers = {}): Promise<[number, string]> {
	const response = await fetch(`${url}${path}`, {
		method: 'POST',
		headers: { 'content-type': 'application/json', ...headers },
		body: JSON.stringify(body),
	});
	return [response.status, await response.text()];
}

test('an import of 5 MB reaches a command, a job and a saga in another process', async () => {
	const rows = rowsOf(54_000);
	assert.ok(Buffer.byteLength(JSON.stringify(rows)) > 5_000_000);
	assert.equal(await user.load({ rows }), rows.length);
	assert.equal(await counted.promise, rows.length);
	assert.equal(await edge.client(Imports).loadInSteps({ rows }), rows.length);
});

test('a list of 20,000 rows reaches a client', async () => {
	assert.equal((await guest.list()).rows.length, 20_000);
});

test('a guest may send thousands of rows, and beyond that learns the limit and its setting', async () => {
	assert.equal(await guest.load({ rows: rowsOf(5_000) }), 5_000);
	for (const path of ['/v1/imports', '/graphql']) {
		for (const [rows, limit] of [
			[rowsOf(12_000), 'guestBodyBytes'],
			[Array(100_000).fill(0), 'guestJsonEntries'],
		] as const) {
			const [status, text] = await post(path, { rows });
			assert.equal(status, 413);
			assert.match(text, new RegExp(`limit '${limit}'.*limits\\.${limit}`));
		}
	}
});

test('a long list of empty objects does not get an issue for each missing field', async () => {
	const rows = Array.from({ length: 30_000 }, () => ({}));
	await assert.rejects(edge.client(Imports).load({ rows } as never), ({ details }) => {
		assert.deepEqual(
			details.issues.map(({ path }: { path: string }) => path),
			['/rows/0/id'],
		);
		return true;
	});
});

test('one transaction emits 50,000 events, and one enqueues 100,000 jobs', async () => {
	await using bench = new Bench({});
	await bench.start();
	const input = bench.input(() => {});
	await bench.inCommand(({ tx }) =>
		tx((t) => {
			for (let at = 0; at < 100_000; at++) t.enqueue.lab.command(input, { delayMs: 1e9 });
		}),
	);
	assert.equal(await bench.count('flotilla_jobs'), 100_000);
	await bench.inCommand(({ tx }) =>
		tx((t) => {
			for (let at = 0; at < 50_000; at++) t.emit.noted({ key: `${at}`, text: '' });
		}),
	);
	assert.equal(await bench.count('flotilla_log'), 50_000);
});

test('a job of a minute needs neither a timeout nor a heartbeat', async () => {
	await using bench = new Bench({});
	await bench.start();
	const ended = Promise.withResolvers<boolean>();
	const input = bench.input(async (_, { signal }) => {
		await new Promise<void>((resolve) => bench.clock.setTimer(60_000, resolve));
		ended.resolve(signal.aborted);
	});
	await bench.inCommand(({ tx }) => tx((t) => t.enqueue.lab.untimed(input)));
	await bench.timeOf(ended.promise, 500);
	assert.equal(await ended.promise, false);
});

for (const kind of ['step', 'tx'] as const) {
	test(`the caller of a saga with an oversized \`s.${kind}\` is rejected at once, and so is its retry`, async () => {
		await using bench = new Bench({});
		await bench.start();
		const oversized = () => 'x'.repeat(defaultLimits.sagaValueLength);
		const input = bench.input(({ saga }) =>
			saga((s) => (kind === 'step' ? s.step('load', oversized) : s.tx('load', oversized))),
		);
		for (let attempt = 0; attempt < 2; attempt++) {
			const call = bench.client.command(input, { idempotencyKey: 'the import' });
			// The clock stands still, so no poll can end the wait.
			await bench.timeOf(call, 0);
			await assert.rejects(call, {
				code: 'FLOTILLA_SAGA_FAILED',
				effect: 'unknown',
				message: /'load'.*limit 'sagaValueLength'/,
			});
		}
	});
}
