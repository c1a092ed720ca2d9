import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { runWithScratch, timeoutMs } from '../load/run-with-scratch.ts';
import type { Scratch } from '../load/scratch.ts';
import { accounts, type Transfers } from './transfers.ts';

const Account = z.object({ account: z.int() });
const Total = z.object({ total: z.int() });

const purse = {
	version: 1,
	queries: { total: { output: Total } },
	commands: { change: { input: Account.extend({ amount: z.int() }), timeoutMs } },
} as const;
const needs = { euros: contract('euros', purse), dollars: contract('dollars', purse) };
const transfer = { input: Account, output: Account };
const Exchange = contract('exchange', {
	version: 1,
	commands: { atomically: transfer, bySaga: transfer },
});

const migrations = [
	{
		name: '0001-accounts',
		sql: `
			create table accounts (account bigint primary key, balance bigint not null);
			insert into accounts (account, balance)
			with recursive numbers (number) as (
				select 0 union all select number + 1 from numbers where number < ${accounts - 1}
			)
			select number, 0 from numbers;
		`,
	},
];

const purseOf = (of: typeof needs.euros | typeof needs.dollars) =>
	service(of, { migrations }, ({ tx, read }) => ({
		queries: {
			total: () =>
				read((t) => t.one(Total)`select cast(sum(balance) as bigint) as total from accounts`),
		},
		commands: {
			change: ({ account, amount }) =>
				tx(async (t) => {
					await t.run`update accounts set balance = balance + ${amount} where account = ${account}`;
				}),
		},
	}));

const exchange = service(Exchange, { needs, migrations: [] }, ({ atomic, call, saga }) => {
	const { euros, dollars } = call;
	return {
		commands: {
			atomically: ({ account }) =>
				atomic(async () => {
					// One after another: with one order, two transfers cannot lock each other out.
					await euros.change({ account, amount: -1 });
					await dollars.change({ account, amount: 1 });
					return { account };
				}),
			bySaga: ({ account }) =>
				saga(async (s) => {
					await s.step('take', () => euros.change({ account, amount: -1 }), {
						compensate: () => euros.change({ account, amount: 1 }),
					});
					await s.step('give', () => dollars.change({ account, amount: 1 }));
					return { account };
				}),
		},
	};
});

const exchangeApp = app('exchange', [purseOf(needs.euros), purseOf(needs.dollars), exchange]);

export const open =
	(command: 'atomically' | 'bySaga') =>
	async (scratch: Scratch): Promise<Transfers> => {
		const fleet = await runWithScratch(exchangeApp, scratch);
		const client = fleet.client(Exchange);
		const [euros, dollars] = [fleet.client(needs.euros), fleet.client(needs.dollars)];
		return {
			transfer: async (idempotencyKey, account) =>
				(await client[command]({ account }, { idempotencyKey, timeoutMs })).account,
			totals: async () => ({
				euros: (await euros.total()).total,
				dollars: (await dollars.total()).total,
			}),
			close: async () => fleet[Symbol.asyncDispose](),
		};
	};
