import { app, service } from 'flotilla';
import { z } from 'zod';
import { Dollars, Euros, Exchange, Statistics } from './contracts.ts';

const Balance = z.object({ balance: z.int() });

export const accounts = (of: typeof Euros | typeof Dollars) =>
	service(
		of,
		{
			migrations: [
				{
					name: '0001-accounts',
					sql: `
						create table accounts (owner text primary key, balance bigint not null);
						insert into accounts (owner, balance) values ('ada', 100), ('bob', 100), ('cyd', 100);
					`,
				},
			],
		},
		({ tx, read }) => ({
			queries: {
				balance: ({ owner }) =>
					read((t) => t.one(Balance)`select balance from accounts where owner = ${owner}`),
			},
			commands: {
				withdraw: ({ owner, amount }, { errors }) =>
					tx(async (t) => {
						const { balance } = await t.one(Balance)`
							select balance from accounts where owner = ${owner}`;
						if (balance < amount) throw errors.tooPoor({ balance });
						await t.run`update accounts set balance = ${balance - amount} where owner = ${owner}`;
						t.emit.moved({ owner, amount: -amount });
						return { left: balance - amount };
					}),
				deposit: ({ owner, amount }) =>
					tx(async (t) => {
						await t.run`update accounts set balance = balance + ${amount} where owner = ${owner}`;
						t.emit.moved({ owner, amount });
					}),
			},
		}),
	);

const exchange = service(
	Exchange,
	{ needs: { euros: Euros, dollars: Dollars }, migrations: [] },
	({ atomic, call }) => ({
		commands: {
			toDollars: (posting, { errors }) =>
				atomic(async () => {
					const taken = await call.euros.try.withdraw(posting);
					if (!taken.ok) throw errors.tooPoor(taken.error.data);
					await call.dollars.deposit(posting);
					return posting;
				}),
			toEuros: (posting, { errors }) =>
				atomic(async () => {
					// Both at once: the deposit is undone if the owner is too poor.
					const [taken] = await Promise.all([
						call.dollars.try.withdraw(posting),
						call.euros.deposit(posting),
					]);
					if (!taken.ok) throw errors.tooPoor(taken.error.data);
					return posting;
				}),
		},
	}),
);

const statistics = service(
	Statistics,
	{
		needs: { euros: Euros, dollars: Dollars },
		migrations: [
			{
				name: '0001-moved',
				sql: 'create table moved (id text primary key, currency text not null, amount bigint not null);',
			},
		],
	},
	() => ({
		on: {
			euros: {
				moved: ({ amount }, { id, t }) =>
					t.run`insert into moved (id, currency, amount) values (${id}, 'euros', ${amount})`,
			},
			dollars: {
				moved: ({ amount }, { id, t }) =>
					t.run`insert into moved (id, currency, amount) values (${id}, 'dollars', ${amount})`,
			},
		},
	}),
);

const wallets = app('wallets', [accounts(Euros), accounts(Dollars), exchange, statistics]);
export default wallets;
