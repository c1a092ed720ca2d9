import assert from 'node:assert/strict';
import { join } from 'node:path';
import { gateway } from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { HttpClient } from '../../benchmarks/src/load/http-client.ts';

const Id = z.object({ id: z.string() });
const Order = Id.extend({ status: z.string() });
const order = { input: Id, output: Order, auth: 'public' } as const;
const Orders = contract('orders', {
	version: 1,
	queries: {
		get: { ...order, http: 'GET /orders/{id}' },
		watch: { input: Id, output: stream(Order), auth: 'public' },
	},
	commands: {
		place: {
			...order,
			http: {
				route: 'POST /orders',
				awaitOutcome: { watch: 'watch', while: { status: 'pending' }, waitMs: 20_000 },
			},
		},
	},
	events: { placed: { data: Id, key: 'id' }, confirmed: { data: Id, key: 'id' } },
});

const migrations = [
	{ name: '0001', sql: 'create table orders (id text primary key, status text not null)' },
];
let onConfirmed: (() => void) | undefined;

const orders = service(Orders, { migrations, needs: { orders: Orders } }, ({ read, tx, live }) => ({
	queries: {
		get: ({ id }) => read((t) => t.one(Order)`select * from orders where id = ${id}`),
		watch: ({ id }) => live(id, (t) => t.one(Order)`select * from orders where id = ${id}`),
	},
	commands: {
		place: ({ id }) =>
			tx(async (t) => {
				await t.run`insert into orders values (${id}, 'pending')`;
				t.emit.placed({ id });
				return { id, status: 'pending' };
			}),
	},
	on: {
		orders: {
			placed: async ({ id }, { t }) => {
				await t.run`update orders set status = 'confirmed' where id = ${id}`;
				t.emit.confirmed({ id });
				onConfirmed?.();
			},
		},
	},
}));

/** Starts a service on SQLite and an instance that calls it, each with a gateway. Returns the requests that are counted. */
export async function startShop(directory: string) {
	await using opened = new AsyncDisposableStack();
	const [shop, host] = [app('shop', [orders]), '127.0.0.1'];
	// A busy machine must not make admission control wait.
	const options = { logLevel: 'error', limits: { admissionDelayMs: Infinity } } as const;
	const callee = opened.use(
		await run(shop, {
			...options,
			dataDir: join(directory, 'callee'),
			transport: { registry: staticRegistry({}), listen: { host, port: 0 } },
		}),
	);
	const registry = staticRegistry({ orders: [{ host, port: callee.address?.port ?? 0 }] });
	const dataDir = join(directory, 'caller');
	const caller = opened.use(
		await run(shop, { ...options, dataDir, serve: [], transport: { registry } }),
	);
	const clientOf = async (fleet: typeof callee): Promise<HttpClient> => {
		const { address } = opened.use(await gateway(fleet, { port: 0, docs: false }));
		return opened.adopt(new HttpClient(address.port), (client) => client.close());
	};
	const [near, far] = [await clientOf(callee), await clientOf(caller)];
	const [local, remote] = [callee.client(Orders), caller.client(Orders)];
	await callee.ready();
	let placed = 0;
	const requests = {
		async command(): Promise<void> {
			const confirmed = new Promise<void>((resolve) => {
				onConfirmed = resolve;
			});
			await local.place({ id: String(placed++) });
			await confirmed;
		},
		async get(): Promise<void> {
			assert.equal((await near.ask({ method: 'GET', path: '/v1/orders/0' })).status, 200);
		},
		remoteCall: (): Promise<unknown> => remote.get({ id: '0' }),
		async awaitedOutcome(): Promise<void> {
			const body = { id: String(placed++) };
			const response = await far.ask({ method: 'POST', path: '/v1/orders', body });
			assert.match(String(response.body), /confirmed/);
		},
	};
	return Object.assign(opened.move(), { requests });
}
