import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service, sql } from 'flotilla';
import { type Database, nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const Amount = z.object({ amount: z.int() });
const Euros = contract('euros', { version: 1, queries: { balance: { output: Amount } } });
const migrations = [{ name: '0001', sql: 'create table entries (amount bigint not null)' }];
const euros = service(Euros, { migrations }, ({ read }) => ({
	queries: {
		balance: () =>
			read((t) => t.one(Amount)`select coalesce(sum(amount), 0) as amount from entries`),
	},
}));

test('an operator sees a transaction whose coordinator is lost, and ends it', async () => {
	await inDirectory({}, async (directory) => {
		const dataDir = join(directory, '.flotilla/bank');
		const host = nodeHost();
		const opened: Database[] = [];
		const open: typeof host.databases.open = async (name, options) => {
			const database = await host.databases.open(name, options);
			opened.push(database);
			return database;
		};
		const databases = { open };
		await using fleet = await run(app('bank', [euros]), { dataDir, databases, logLevel: 'error' });
		const transactions = (...args: readonly string[]) =>
			flotilla(directory, 'transactions', ...args);
		assert.match((await transactions('list')).stdout, /^No transaction is in doubt here\.$/m);

		const id = 'exchange/0197f3a2-6f1c-7d09-a1b2-3c4d5e6f7081';
		await opened[0]?.prepare(id, (t) => t.query(sql`insert into entries values (5)`));
		assert.match(
			(await transactions('list')).stdout,
			new RegExp(`^${id} +euros +exchange +\\d`, 'm'),
		);
		assert.equal((await transactions('decide', id, 'maybe')).code, 2);
		assert.equal((await transactions('decide', `${id}0`, 'commit')).code, 2);
		const decided = (await transactions('decide', id, 'commit')).stdout;
		assert.match(decided, /^euros has committed exchange\S+ No instance of exchange responded/m);
		assert.deepEqual(await fleet.client(Euros).balance(), { amount: 5 });
		assert.deepEqual((await transactions('list', '--json')).stdout, '');
	});
});
