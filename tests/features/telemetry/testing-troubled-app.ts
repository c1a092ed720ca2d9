import { type App, app, contract, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

const Order = z.object({ id: z.string() });
const Ledger = contract('ledger', { version: 1, commands: { book: {} } });
const Reports = contract('reports', { version: 1, queries: { ping: {} } });
export const Orders = contract('orders', {
	version: 1,
	queries: { slow: { http: 'GET /slow', auth: 'public' } },
	commands: { place: {}, ship: {}, pay: { timeoutMs: 120_000 } },
	events: { placed: { data: Order, key: 'id' } },
});

const retry = { maxAttempts: 1 };

function fail(): never {
	throw new Error('a bug');
}

const ledger = service(Ledger, { migrations: [] }, ({ tx }) => ({
	commands: { book: () => tx(() => {}) },
}));
const seen = projection('seen', {
	version: 1,
	tables: { ids: { columns: 'id text primary key' } },
	from: { orders: Orders },
	on: {
		orders: {
			placed: ({ id }, { t, tables }) => t.run`insert into ${tables.ids} (id) values (${id})`,
		},
	},
});
const reports = service(
	Reports,
	{ needs: { orders: Orders }, migrations: [], projections: [seen] },
	() => ({
		queries: { ping: () => {} },
		on: { orders: { placed: { handler: fail, retry } } },
	}),
);

/**
 * `place` leaves a failed event, a failed job and a job behind that one. `slow` blocks the process. `pay` keeps a
 * transaction of the ledger prepared until `released` resolves.
 */
export function troubledApp(released: Promise<void>): App {
	const needs = { orders: Orders, ledger: Ledger };
	const orders = service(Orders, { needs, migrations: [] }, ({ tx, atomic, call }) => ({
		queries: { slow: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20) },
		commands: {
			place: () =>
				tx((t) => {
					t.emit.placed({ id: 'one' });
					t.enqueue.orders.ship(undefined, { key: 'one', retry });
					t.enqueue.orders.ship(undefined, { key: 'one', retry });
				}),
			ship: fail,
			pay: () => atomic(() => call.ledger.book().then(() => released)),
		},
	}));
	return app('shop', [orders, ledger, reports]);
}
