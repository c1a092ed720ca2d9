import connect from 'postgres';
import type { Scratch } from '../load/scratch.ts';
import { accounts, type Transfers } from './transfers.ts';

/** Two-phase commit over a driver: prepare both, store the decision, notify both. Nothing recovers after a crash. */
export async function open({ databaseUrl = '' }: Scratch): Promise<Transfers> {
	const [exchange, ...purses] = ['exchange', 'euros', 'dollars'].map((name) => {
		return connect(databaseUrl, { connection: { search_path: name }, onnotice: () => {} });
	}) as [connect.Sql, connect.Sql, connect.Sql];
	await exchange`create schema exchange`;
	await exchange`create table decisions (id text primary key, outcome text not null)`;
	for (const name of ['euros', 'dollars']) {
		await exchange.unsafe(`
			create schema ${name};
			create table ${name}.accounts (account bigint primary key, balance bigint not null);
			insert into ${name}.accounts select generate_series(0, ${accounts - 1}), 0;`);
	}
	const changes = [-1, 1];
	return {
		transfer: async (id, account) => {
			for (const [index, purse] of purses.entries()) {
				await purse.begin(async (t) => {
					await t`update accounts set balance = balance + ${changes[index] ?? 0} where account = ${account}`;
					await t.prepare(`${id}-${index}`);
				});
			}
			await exchange`insert into decisions (id, outcome) values (${id}, 'commit')`;
			await Promise.all(
				purses.map((purse, index) => purse.unsafe(`commit prepared '${id}-${index}'`)),
			);
			return account;
		},
		totals: async () => {
			const [euros, dollars] = await Promise.all(
				purses.map(async (purse) => {
					const [row] = await purse`select sum(balance) as total from accounts`;
					return Number(row?.total);
				}),
			);
			return { euros: euros ?? 0, dollars: dollars ?? 0 };
		},
		close: async () => {
			await Promise.all([exchange, ...purses].map((sql) => sql.end()));
		},
	};
}
