import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import {
	type AddressInfo,
	createConnection,
	createServer,
	type Server,
	type Socket,
} from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { type Gateway, type GatewayOptions, gateway, type RequestRate } from '@flotilla/gateway';
import { postgres } from '@flotilla/postgres';
import { redis } from '@flotilla/redis';
import { app, contract, service } from 'flotilla';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';

interface Engine {
	readonly name: string;
	readonly url: string;
	readonly store: (url: string, prefix: string) => NonNullable<GatewayOptions['rateStore']>;
	readonly clean?: (url: string, prefix: string) => Promise<void>;
}

const engines: readonly Engine[] = [
	{
		name: 'PostgreSQL',
		url: process.env.FLOTILLA_POSTGRES_URL ?? '',
		store: (url, prefix) => postgres({ url, layout: 'schema', prefix }),
		clean: dropSchemas,
	},
	{
		name: 'Redis',
		url: process.env.FLOTILLA_REDIS_URL ?? '',
		store: (url, prefix) => redis({ url, prefix }),
	},
];

const Bell = contract('bell', {
	version: 1,
	queries: { ring: { http: 'GET /ring', auth: 'public' } },
});
const bell = service(Bell, () => ({ queries: { ring: () => {} } }));

/** A way to the server that a test can cut. */
class Cable implements AsyncDisposable {
	readonly #server: Server;
	readonly #sockets = new Set<Socket>();
	isCut = false;

	constructor({ hostname, port }: URL) {
		this.#server = createServer((socket) => {
			if (this.isCut) {
				socket.destroy();
				return;
			}
			const far = createConnection({ host: hostname, port: Number(port || 5432) });
			for (const [one, other] of [
				[socket, far],
				[far, socket],
			] as const) {
				this.#sockets.add(one);
				one.pipe(other);
				one.on('error', () => {});
				one.on('close', () => other.destroy());
			}
		});
	}

	async open(): Promise<number> {
		this.#server.listen(0, '127.0.0.1');
		await once(this.#server, 'listening');
		return (this.#server.address() as AddressInfo).port;
	}

	/** Keeps the connections open, and lets nothing through. */
	freeze(): void {
		this.isCut = true;
		for (const socket of this.#sockets) socket.unpipe();
	}

	cut(): void {
		this.isCut = true;
		for (const socket of this.#sockets) socket.destroy();
	}

	async [Symbol.asyncDispose](): Promise<void> {
		this.cut();
		this.#server.close();
	}
}

interface Gateways extends AsyncDisposable {
	readonly gateways: readonly Gateway[];
	readonly warnings: readonly LogRecord[];
	readonly cable: Cable;
}

/** Opens two gateways that count together. */
async function openGateways(
	{ url, store, clean }: Engine,
	rates: readonly RequestRate[],
	{ isCut = false } = {},
): Promise<Gateways> {
	await using opened = new AsyncDisposableStack();
	const prefix = `gateway_${randomUUID().slice(0, 8)}_`;
	opened.defer(() => clean?.(url, prefix));
	const dataDir = await mkdtemp(join(tmpdir(), 'gateways-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const warnings: LogRecord[] = [];
	const write = (record: LogRecord) => void (record.level === 'warn' && warnings.push(record));
	const host = { ...nodeHost(), logs: { write, flush: async () => {} } };
	const fleet = opened.use(await run(app('bells', [bell]), { dataDir, host }));
	const near = new URL(url);
	const cable = opened.use(new Cable(near));
	near.port = String(await cable.open());
	cable.isCut = isCut;
	near.hostname = '127.0.0.1';
	const rateStore = store(near.href, prefix);
	const open = () => gateway(fleet, { port: 0, docs: false, rates, rateStore });
	const gateways = (await Promise.all([open(), open()])).map((api) => opened.use(api));
	const close = opened.move();
	return { gateways, warnings, cable, [Symbol.asyncDispose]: () => close.disposeAsync() };
}

async function dropSchemas(url: string, prefix: string): Promise<void> {
	const broom = await postgres({ url, layout: 'schema', prefix }).open('broom', { directory: '' });
	const drops = ['flotilla_rates', 'broom'].map((name) => `drop schema ${prefix}${name} cascade`);
	await broom.exclusive((session) => session.script(drops.join(';')));
	await broom.close();
}

/** Sends requests to both gateways at once, and returns how many were served. */
async function served({ gateways }: Gateways, count: number): Promise<number> {
	const statuses = await Promise.all(
		Array.from({ length: count }, async (_, index) => {
			const response = await fetch(`${gateways[index % 2]?.url}/v1/ring`);
			await response.body?.cancel();
			assert.ok([204, 429].includes(response.status));
			return response.status;
		}),
	);
	return statuses.filter((status) => status === 204).length;
}

for (const engine of engines) {
	describe(engine.name, { skip: engine.url === '' && `there is no ${engine.name}` }, () =>
		rateStoreSuite(engine),
	);
}

function rateStoreSuite(engine: Engine): void {
	test('two gateways hold one rate exactly under 64 parallel requests', async () => {
		await using both = await openGateways(engine, [
			{ by: 'address', requests: 40, perSeconds: 3_600 },
			{ by: 'operation', requests: 50, perSeconds: 3_600 },
		]);
		assert.equal(await served(both, 64), 40);
		assert.equal(await served(both, 8), 0);
		const rejected = await fetch(`${both.gateways[0]?.url}/v1/ring`);
		assert.match(rejected.headers.get('ratelimit') ?? '', /^"address";a=0;w=(?:90|[78]\d)$/);
		assert.deepEqual(both.warnings, []);
	});

	test('without the server, each gateway counts alone, and then with the other again', async () => {
		await using both = await openGateways(engine, [
			{ by: 'address', requests: 10, perSeconds: 3_600 },
		]);
		assert.equal(await served(both, 6), 6);
		both.cable.cut();
		assert.equal(await served(both, 64), 20);
		assert.match(both.warnings[0]?.message ?? '', /^the rate store is unavailable/);
		assert.ok(both.warnings.length <= 2, 'each gateway warns once a minute');
		both.cable.isCut = false;
		// Both have used up what they count alone, so only the server can allow the four that it has left.
		let more = 0;
		while (more < 4) more += await served(both, 2);
		assert.equal(await served(both, 16), 0);
	});

	test('a server that hangs makes no request fail', async () => {
		await using both = await openGateways(engine, [
			{ by: 'address', requests: 10, perSeconds: 3_600 },
		]);
		both.cable.freeze();
		assert.equal(await served(both, 64), 20);
		assert.equal(both.warnings.length, 2);
		both.cable.cut();
	});

	test('gateways start without the server, and use it when it comes', async () => {
		await using both = await openGateways(
			engine,
			[{ by: 'address', requests: 3, perSeconds: 3_600 }],
			{ isCut: true },
		);
		assert.equal(await served(both, 16), 6);
		both.cable.isCut = false;
		let more = 0;
		while (more < 3) more += await served(both, 2);
		assert.equal(more + (await served(both, 16)), 3);
	});
}
