import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gateway } from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import { projection } from 'flotilla/projections';
import { type Endpoint, type Fleet, run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';

export interface Observation {
	readonly metricTexts: readonly string[];
	readonly spans: readonly { readonly name: string; readonly kind: string }[];
	readonly records: readonly LogRecord[];
}

/** Secrets of an input, a query string and a header, which may not turn up in a log line. */
export const ORDER_ID = 'order-4711';
export const QUERY_SECRET = 'query-4712';
export const TOKEN = 'bearer-4713';

const Order = z.object({ id: z.string() });
const Orders = contract('orders', {
	version: 1,
	queries: {
		get: { input: Order, output: Order, http: 'GET /orders/{id}', auth: 'public' },
		watch: { input: Order, output: stream(Order) },
	},
	commands: {
		place: {
			input: Order,
			output: Order,
			errors: { taken: Order },
			slo: { latencyMs: 300, target: 0.99 },
			http: 'POST /orders',
			auth: 'public',
		},
	},
	events: { placed: { data: Order, key: 'id' } },
});
const Payments = contract('payments', {
	version: 1,
	queries: {
		paid: {
			input: Order,
			output: z.object({ paid: z.boolean() }),
			deprecated: { since: '2026-12-01' },
		},
	},
});

const orders = service(
	Orders,
	{ migrations: [{ name: '0001-orders', sql: 'create table orders (id text primary key)' }] },
	({ read, tx, live }) => ({
		queries: {
			get: ({ id }) => {
				if (id === 'bug') throw new Error('a bug, for the sake of its log line');
				return read((t) => t.one(Order)`select id from orders where id = ${id}`);
			},
			watch: ({ id }) => live(id, (t) => t.one(Order)`select id from orders where id = ${id}`),
		},
		commands: {
			place: (order, { errors }) =>
				tx(async (t) => {
					const { changes } = await t.run`
						insert into orders (id) values (${order.id}) on conflict do nothing`;
					if (changes === 0) throw errors.taken(order);
					t.emit.placed(order);
					return order;
				}),
		},
	}),
);

const sales = projection('sales', {
	version: 1,
	tables: {},
	from: { orders: Orders },
	on: { orders: { placed: () => {} } },
});

function paymentsService() {
	let deliveries = 0;
	return service(
		Payments,
		{
			needs: { orders: Orders },
			projections: [sales],
			migrations: [{ name: '0001-paid', sql: 'create table paid (id text primary key)' }],
		},
		({ call, read }) => ({
			queries: {
				paid: async ({ id }) => {
					await call.orders.get({ id });
					const found = await read((t) => t.first(Order)`select id from paid where id = ${id}`);
					return { paid: found !== undefined };
				},
			},
			on: {
				orders: {
					placed: async ({ id }, { t }) => {
						// The first delivery fails, so that the log has a failed one too.
						if (deliveries++ === 0) throw new Error('not yet');
						await t.run`insert into paid (id) values (${id})`;
					},
				},
			},
		}),
	);
}

/** Runs a small app as two fleets that call each other, and gathers their telemetry. */
export async function observe(): Promise<Observation> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-telemetry-'));
	const records: LogRecord[] = [];
	const logs = { write: (record: LogRecord) => void records.push(record), flush: async () => {} };
	const shop = app('shop', [orders, paymentsService()]);
	const addresses: Record<string, readonly Endpoint[]> = {};
	const start = async (name: string): Promise<Fleet> => {
		const fleet = await run(shop, {
			host: { ...nodeHost(), logs },
			logLevel: 'debug',
			dataDir: join(directory.path, name),
			serve: [name],
			transport: {
				token: 'a secret of the reference',
				listen: { host: '127.0.0.1', port: 0 },
				registry: { instancesOf: (service) => staticRegistry(addresses).instancesOf(service) },
			},
		});
		addresses[name] = fleet.address ? [fleet.address] : [];
		return fleet;
	};
	await using first = await start('orders');
	await using second = await start('payments');
	await second.ready();
	await work(first, second);
	return {
		metricTexts: [first, second].map(({ telemetry }) => telemetry.metrics.prometheusText()),
		spans: [first, second].flatMap(({ telemetry }) => [...telemetry.spans.list()]),
		records,
	};
}

async function work(first: Fleet, second: Fleet): Promise<void> {
	// The pages need not be built for this.
	const options = { port: 0, docs: false } as const;
	await using server = await gateway(first, options);
	const headers = { authorization: `Bearer ${TOKEN}` };
	const place = (id: string) =>
		fetch(`${server.url}/v1/orders`, {
			method: 'POST',
			headers: { ...headers, 'content-type': 'application/json' },
			body: JSON.stringify({ id }),
		});
	for (const id of [ORDER_ID, ORDER_ID]) await (await place(id)).text();
	for (const path of [`/v1/orders/${ORDER_ID}`, '/v1/orders/bug', `/nowhere?q=${QUERY_SECRET}`]) {
		await (await fetch(server.url + path, { headers })).text();
	}
	for await (const _order of first.client(Orders).watch({ id: ORDER_ID })) break;
	const { paid } = second.client(Payments);
	while (!(await paid({ id: ORDER_ID })).paid);
}
