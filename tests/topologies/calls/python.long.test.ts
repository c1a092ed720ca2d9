import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { type Collector, openCollector } from '@flotilla/opentelemetry/collector';
import { Orders, Recommendations, Users } from '@shop/contracts';
import { app } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { type Fleet, fileRegistry, run } from 'flotilla/run';
import { found } from '../../features/console/testing-troubled-app.ts';
import { type Running, startInShell } from '../../packaging/running.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const directory = 'examples/shop/recommendations';
const token = 'the token of this test fleet';

const hasPython = spawnSync('python3', ['-c', 'import asyncio; asyncio.timeout']).status === 0;
const skip = !hasPython && 'there is no python3 from 3.11 on here, so its service is not run';

test('the wire in Python passes its own tests', { skip }, () => {
	const { status, stderr } = spawnSync(
		'python3',
		['-W', 'ignore', '-m', 'unittest', 'discover', directory],
		{ cwd: root, encoding: 'utf8' },
	);
	assert.equal(status, 0, stderr);
});

test('a service in Python is a member of the fleet, and each event counts once although it is killed', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const data = await mkdtemp(join(tmpdir(), 'python-'));
	opened.defer(() => rm(data, { recursive: true, force: true }));
	const wire = await openWire(opened);
	const elsewhere = join(data, 'elsewhere.json');
	await writeFile(elsewhere, JSON.stringify({ recommendations: [wire.address] }));
	const registry = join(data, 'shop.instances.json');
	const collector = opened.use(
		await openCollector({ directory: join(data, 'kept'), port: 0, token }),
	);
	const env = {
		...process.env,
		FLOTILLA_TELEMETRY: collector.url,
		OTEL_EXPORTER_OTLP_HEADERS: `authorization=${encodeURIComponent(`Bearer ${token}`)}`,
	};
	const python = async (secret = `${token},an old token of Python`): Promise<Running> => {
		const line = `python3 ${directory}/main.py --listen 127.0.0.1:0 --registry ${registry} --data ${data}/python.db`;
		const running = startInShell(line, root, { ...env, FLOTILLA_FLEET_TOKEN: secret });
		opened.use(running);
		const [, port] = await running.says(/listens at 127\.0\.0\.1:(\d+)/);
		wire.port = Number(port);
		return running;
	};

	// Both sides are in a rotation, and have only their newest token in common.
	await writeFile(join(data, 'token'), `${token},an old token of the shop\n`);
	const first = await python();
	const up = startInShell(
		`${process.execPath} --conditions=flotilla-src packages/flotilla/bin/flotilla.js up --config examples/shop/app/src/fleet.config.ts --port 0 --data ${data}`,
		root,
		{ ...env, FLOTILLA_FLEET_TOKEN: `file:${data}/token`, FLOTILLA_REGISTRY: elsewhere },
	);
	opened.use(up);
	const [, url = ''] = await up.says(/OpenAPI +(http:\S+)\/openapi\.json/);
	await first.says(/subscribed to orders@1/);

	// The first process commits an event and dies before the shop hears of it, so the event comes again.
	wire.acknowledge = () => first.stop('SIGKILL');
	const lost = wire.acknowledgement();
	await order(url, ['COF-002', 'COF-007']);
	await lost;
	wire.acknowledge = undefined;
	const repeated = wire.acknowledgement();
	const second = await python();
	await repeated;

	// The second process dies as soon as it has acknowledged an event, which never comes again.
	wire.acknowledge = (forward) => {
		const ended = second.stop('SIGKILL');
		forward();
		return ended;
	};
	const heard = wire.acknowledgement();
	await order(url, ['COF-007', 'COF-002']);
	await heard;
	wire.acknowledge = undefined;
	const third = await python();

	const expected = [{ sku: 'COF-007', orders: 2 }];
	const overHttp = () =>
		httpClient(Recommendations, { baseUrl: url }).recommend({ sku: 'COF-002' });
	const known = ({ products }: Awaited<ReturnType<typeof overHttp>>): object[] =>
		products.map(({ name, price, ...rest }) => {
			assert.ok(name.length > 0 && price.amountMinor > 0);
			return rest;
		});
	assert.deepEqual(known(await overHttp()), expected);

	const member = async (secret: string): Promise<Fleet> =>
		opened.use(
			await run(app('shop', [], { external: [Recommendations] }), {
				dataDir: join(data, secret),
				transport: { registry: fileRegistry(registry), token: secret },
				logLevel: 'error',
			}),
		);
	const typed = (await member(token)).client(Recommendations);
	assert.deepEqual(known(await typed.recommend({ sku: 'COF-002' })), expected);

	const outsider = (await member('a token that is another one')).client(Recommendations);
	await assert.rejects(outsider.recommend({ sku: 'COF-002' }), { code: 'FLOTILLA_UNAVAILABLE' });
	await third.says(/rejected: FLOTILLA_UNAUTHENTICATED/);
	for (const service of ['recommendations@1', 'orders@1']) {
		const [address] = fileRegistry(registry).instancesOf(service);
		assert.match(await responseToNonsense(address?.port ?? 0), /FLOTILLA_FRAME_MALFORMED/);
	}
	assert.deepEqual(known(await overHttp()), expected);

	await order(url, ['COF-001']);
	await checkTelemetry(collector);

	const deaf = await python('a token that is another one');
	await deaf.says(/not subscribed to orders@1 yet: .*FLOTILLA_UNAUTHENTICATED/);
});

/** Waits for the log of the service, and for a trace that leads into it and out again. */
async function checkTelemetry({ store }: Collector): Promise<void> {
	const service = 'recommendations';
	await found(
		() => store.logs({ service, level: 'warn' }),
		({ rows }) => rows[0],
	);
	await found(
		() => store.operations({ service }),
		({ rows }) => rows.find(({ kind }) => kind === 'consumer'),
	);
	const paths = async (): Promise<string[]> => {
		const { rows } = await store.traces({ service });
		const traces = await Promise.all(rows.map(({ traceId }) => store.trace({ traceId })));
		const spans = new Map(
			traces.flatMap((trace) => trace?.spans ?? []).map((one) => [one.spanId, one]),
		);
		const pathTo = (id = ''): string => {
			const span = spans.get(id);
			return span ? `${pathTo(span.parentId)} ${span.service}:${span.kind}` : '';
		};
		return [...spans.keys()].map(pathTo);
	};
	const wanted = ':client recommendations:server recommendations:client products:server';
	await found(paths, (all) => all.some((path) => path.endsWith(wanted)));
}

/** Orders one piece of each product as a new customer. */
async function order(url: string, skus: readonly string[]): Promise<void> {
	const users = httpClient(Users, { baseUrl: url });
	const person = { email: `${randomUUID()}@example.com`, password: 'analytical engine' };
	await users.register({ ...person, name: 'Ada' });
	const { token } = await users.signIn(person);
	const lines = skus.map((sku) => ({ sku, quantity: 1 }));
	const placed = await httpClient(Orders, { baseUrl: url, token: () => token }).place({ lines });
	assert.notEqual(placed.status, 'rejected');
}

/** The way from the shop to the service in Python. */
interface Wire {
	readonly address: { readonly host: string; readonly port: number };
	/** The port of the service. */
	port: number;
	/** Called when the service says that an event has taken effect. Forwards that to the shop, or does not. */
	acknowledge: ((forward: () => void) => Promise<unknown>) | undefined;
	/** Resolves when an event has taken effect. */
	acknowledgement(): Promise<unknown>;
}

/** The frame of an empty reply, which only events get: its length, its kind. */
const EMPTY_REPLY = Buffer.from([0, 0, 0, 5, 32]);

async function openWire(opened: AsyncDisposableStack): Promise<Wire> {
	const sockets = new Set<Socket>();
	const server = createServer((caller) => {
		const service = connect(wire.port, '127.0.0.1');
		for (const [one, other] of [
			[caller, service],
			[service, caller],
		] as const) {
			sockets.add(one);
			one.on('error', () => {}).on('close', () => other.destroy());
		}
		caller.pipe(service);
		service.on('data', async (bytes: Buffer) => {
			const forward = (): void => void caller.write(bytes);
			const isAcknowledgement = bytes.includes(EMPTY_REPLY);
			if (isAcknowledgement && wire.acknowledge) await wire.acknowledge(forward);
			else forward();
			if (isAcknowledgement) server.emit('acknowledgement');
		});
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	opened.defer(() => {
		server.close();
		for (const socket of sockets) socket.destroy();
	});
	const { port } = server.address() as AddressInfo;
	const wire: Wire = {
		address: { host: '127.0.0.1', port },
		port: 0,
		acknowledge: undefined,
		acknowledgement: () => once(server, 'acknowledgement'),
	};
	return wire;
}

/** Sends what is no frame, and returns everything that the other side sends until it closes. */
async function responseToNonsense(port: number): Promise<string> {
	const socket = connect(port, '127.0.0.1');
	let result = '';
	socket.setEncoding('latin1').on('data', (text) => {
		result += text;
	});
	socket.write('GET / HTTP/1.1\r\n\r\n');
	await once(socket, 'close');
	return result;
}
