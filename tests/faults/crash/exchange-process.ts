import { postgres } from '@flotilla/postgres';
import { app, contract, service } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';

const Amount = z.object({ amount: z.int() });
const Order = Amount.extend({ id: z.string() });
const account = {
	version: 1,
	queries: { balance: { output: Amount } },
	commands: { change: { input: Amount } },
} as const;

export const Euros = contract('euros', account);
export const Dollars = contract('dollars', account);
export const Exchange = contract('exchange', {
	version: 1,
	commands: { toDollars: { input: Amount, output: Amount } },
});
export const Orders = contract('orders', {
	version: 1,
	commands: { place: { input: Order } },
	events: { placed: { data: Order, key: 'id' } },
});
export const Mail = contract('mail', { version: 1, queries: { sum: { output: Amount } } });

const migrations = [
	{ name: '0001', sql: 'create table entries (amount bigint not null)' },
	{ name: '0002', sql: 'insert into entries (amount) values (0)' },
];

const accountOf = (of: typeof Euros | typeof Dollars) =>
	service(of, { migrations }, ({ tx, read }) => ({
		queries: { balance: () => read((t) => t.one(Amount)`select amount from entries`) },
		commands: {
			change: async ({ amount }) => {
				await tx((t) => t.run`update entries set amount = amount + ${amount}`);
			},
		},
	}));

const orders = service(Orders, { migrations: [] }, ({ tx }) => ({
	commands: { place: (order) => tx((t) => t.emit.placed(order)) },
}));

const mail = service(Mail, { needs: { orders: Orders }, migrations }, ({ read }) => ({
	queries: { sum: () => read((t) => t.one(Amount)`select amount from entries`) },
	on: {
		orders: {
			placed: ({ amount }, { t }) => t.run`update entries set amount = amount + ${amount}`,
		},
	},
}));

/** The moments of an exchange at which its process ends itself. */
export type Moment = 'one has voted' | 'both have voted';

/** @param reached Called at each moment. */
export function market(reached: (moment: Moment) => void) {
	const needs = { euros: Euros, dollars: Dollars };
	const exchange = service(Exchange, { needs, migrations: [] }, ({ atomic, call }) => ({
		commands: {
			toDollars: ({ amount }) =>
				atomic(async () => {
					await call.euros.change({ amount: -amount });
					reached('one has voted');
					await call.dollars.change({ amount });
					reached('both have voted');
					return { amount };
				}),
		},
	}));
	return app('market', [accountOf(Euros), accountOf(Dollars), exchange, orders, mail]);
}

/** The settings of a process that runs the exchange. */
export interface ExchangeSettings {
	readonly url: string;
	readonly prefix: string;
	readonly dataDir: string;
	readonly token: string;
	/** The port of the process with the other services. */
	readonly port: number;
	/** When to end without a goodbye. */
	readonly dieAt?: string;
}

if (process.send !== undefined && process.argv[2] !== undefined) {
	const { url, prefix, dataDir, token, port, dieAt } = JSON.parse(
		process.argv[2],
	) as ExchangeSettings;
	const others = [{ host: '127.0.0.1', port }];
	const fleet = await run(
		market((moment) => {
			if (moment === dieAt) process.kill(process.pid, 'SIGKILL');
		}),
		{
			dataDir,
			serve: ['exchange'],
			operations: false,
			logLevel: 'error',
			databases: postgres({ url, layout: 'schema', prefix }),
			transport: {
				token,
				listen: { host: '127.0.0.1', port: 0 },
				registry: staticRegistry({ euros: others, dollars: others }),
			},
		},
	);
	process.send(fleet.address);
}
