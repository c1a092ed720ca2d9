import { hostname } from 'node:os';
import { type App, app, contract, service, type Transaction } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const event = { data: Id, key: 'id' } as const;

export const OldOrders = contract('orders', {
	version: 1,
	commands: { handle: { input: Id } },
	events: { placed: event, closed: event },
});

const NewOrders = contract('orders', {
	version: 1,
	commands: { handle: { input: Id } },
	events: { placed: event, refunded: event, closed: event },
});

const oldOrders = service(OldOrders, { migrations: [] }, ({ tx }) => ({
	commands: {
		handle: (order) =>
			tx((t) => {
				t.emit.placed(order);
				t.emit.closed(order);
			}),
	},
}));

const newOrders = service(NewOrders, { migrations: [] }, ({ tx }) => ({
	commands: {
		handle: (order) =>
			tx((t) => {
				t.emit.placed(order);
				t.emit.refunded(order);
				t.emit.closed(order);
			}),
	},
}));

const migrations = [
	{ name: '0001-seen', sql: 'create table seen (id text primary key, events text not null)' },
];

function record(name: string) {
	return async ({ id }: { id: string }, { t }: { t: Pick<Transaction<never>, 'run'> }) => {
		await t.run`
			insert into seen (id, events) values (${id}, ${name})
			on conflict (id) do update set events = seen.events || ' ' || excluded.events`;
	};
}

const on = { placed: record('placed'), closed: record('closed') };

function oldSubscriber(name: string) {
	const options = { needs: { orders: OldOrders }, migrations };
	return service(contract(name, { version: 1 }), options, () => ({ on: { orders: on } }));
}

function newSubscriber(name: string) {
	const options = { needs: { orders: NewOrders }, migrations };
	return service(contract(name, { version: 1 }), options, () => ({
		on: { orders: { ...on, refunded: record('refunded') } },
	}));
}

/** `mail` is in the app of `orders`. `audit` is deployed separately: the processes of `orders` do not know it. */
export function shopOf(version: 'old' | 'new'): App {
	const [orders, subscriber] =
		version === 'old' ? [oldOrders, oldSubscriber] : [newOrders, newSubscriber];
	const separate = hostname().startsWith('orders-') ? [] : [subscriber('audit')];
	return app('shop', [orders, subscriber('mail'), ...separate]);
}
