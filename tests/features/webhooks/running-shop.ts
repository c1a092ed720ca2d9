import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { type WebhookOptions, webhooks } from '@flotilla/webhooks';
import { type Delivery, Webhooks } from '@flotilla/webhooks/contract';
import { app, type Client } from 'flotilla';
import { type RunOptions, run } from 'flotilla/run';
import { Orders, orders, userOf } from './shop.ts';

/** Lets the service reach the listeners of a test. */
export const loopback = { webhooks: { allowedNetworks: '127.0.0.1/32', allowHttp: true } };

export async function runShop(options: WebhookOptions = {}, place: Partial<RunOptions> = {}) {
	const opened = new AsyncDisposableStack();
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-webhooks-')));
	const shop = app('shop', [orders, webhooks(options)]);
	const defaults = { dataDir: path, logLevel: 'error', settings: loopback } as const;
	const fleet = opened.use(await run(shop, { ...defaults, ...place }));
	return {
		fleet,
		hooks: fleet.client(Webhooks, userOf('acme')),
		orders: fleet.client(Orders, userOf('acme')),
		[Symbol.asyncDispose]: () => opened.disposeAsync(),
	};
}

export async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
	while (!(await holds())) await setImmediate();
}

/** Waits until an endpoint has this many deliveries, of which none is pending. */
export async function finished(
	hooks: Client<typeof Webhooks>,
	endpointId: string,
	count = 1,
): Promise<readonly Delivery[]> {
	let items: readonly Delivery[] = [];
	await until(async () => {
		({ items } = await hooks.listDeliveries({ endpointId, limit: 100 }));
		return items.length === count && items.every(({ state }) => state !== 'pending');
	});
	return items;
}

export const outcomesOf = (delivery: Delivery | undefined) =>
	delivery?.attempts.map(({ status, error }) => status ?? error);

interface ListenOptions {
	readonly host?: `127.0.0.${number}`;
	readonly port?: number;
	readonly tls?: https.ServerOptions;
}

/** A customer's server. `respond` gets the number of the request, from 1. */
export async function listen(
	respond: (response: ServerResponse, count: number) => unknown = (response) => response.end(),
	{ host = '127.0.0.1', port: wanted = 0, tls }: ListenOptions = {},
) {
	const requests: { body: string; headers: Record<string, string> }[] = [];
	const sockets: unknown[] = [];
	const handle = async (request: IncomingMessage, response: ServerResponse) => {
		const headers = request.headers as Record<string, string>;
		respond(response, requests.push({ body: await text(request), headers }));
	};
	const server = tls ? https.createServer(tls, handle) : http.createServer(handle);
	await once(
		server.on('connection', (socket) => sockets.push(socket)).listen(wanted, host),
		'listening',
	);
	const { port } = server.address() as AddressInfo;
	return {
		port,
		url: `http://${host}:${port}/`,
		requests,
		sockets,
		[Symbol.dispose]: () => server.close().closeAllConnections(),
	};
}

/** A name server on loopback. `answer` returns the last bytes of addresses in 127.0.0.0/24. */
export async function nameServer(answer: () => readonly number[]) {
	const socket = createSocket('udp4').on('message', (query, { port, address }) => {
		const end = query.indexOf(0, 12) + 5;
		const hosts = query.readUInt16BE(end - 4) === 1 ? answer() : [];
		const head = Buffer.of(0x81, 0x80, 0, 1, 0, hosts.length, 0, 0, 0, 0);
		const records = hosts.map((host) =>
			Buffer.of(0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, host),
		);
		const parts = [query.subarray(0, 2), head, query.subarray(12, end), ...records];
		socket.send(Buffer.concat(parts), port, address);
	});
	await once(socket.bind(0, '127.0.0.1'), 'listening');
	const resolver = new Resolver();
	resolver.setServers([`127.0.0.1:${socket.address().port}`]);
	return { resolver, [Symbol.dispose]: () => void socket.close() };
}
