import { hostname } from 'node:os';
import { type App, app, contract, service, type Transaction } from 'flotilla';
import { projection } from 'flotilla/projections';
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

export const NewBank = contract('bank', {
	version: 1,
	commands: { repay: { input: Id } },
	queries: { refunds: { output: z.array(Id) } },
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

const newOrders = service(NewOrders, { needs: { bank: NewBank }, migrations: [] }, ({ tx }) => ({
	commands: {
		handle: (order) =>
			tx((t) => {
				t.emit.placed(order);
				t.emit.refunded(order);
				t.enqueue.bank.repay(order);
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

const oldBank = service(contract('bank', { version: 1 }), { migrations }, () => ({}));

const refunds = projection('refunds', {
	version: 1,
	tables: { orders: { columns: 'id text primary key' } },
	from: { orders: NewOrders },
	on: {
		orders: {
			refunded: ({ id }, { t, tables }) => t.run`insert into ${tables.orders} values (${id})`,
		},
	},
});

/** Only this version has the command of the new job, and a projection of the new event. */
const newBank = service(
	NewBank,
	{ needs: { orders: NewOrders }, migrations, projections: [refunds] },
	({ tx, read }) => ({
		commands: { repay: (order) => tx((t) => record('repaid')(order, { t })) },
		queries: { refunds: () => read((t) => t.all(Id)`select id from ${refunds.tables.orders}`) },
	}),
);

/** `mail` is in the app of `orders`. `audit` is deployed separately: the processes of `orders` do not know it. */
export function shopOf(version: 'old' | 'new'): App {
	const [orders, bank, subscriber] =
		version === 'old' ? [oldOrders, oldBank, oldSubscriber] : [newOrders, newBank, newSubscriber];
	const separate = hostname().startsWith('orders-') ? [] : [subscriber('audit')];
	return app('shop', [orders, bank, subscriber('mail'), ...separate]);
}
