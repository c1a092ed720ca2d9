import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { advancing } from '../../call/testing-advancing.ts';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import type { SqlSession } from '../../host/database.ts';
import { hostLimits } from '../../host/limits.ts';
import { NodeDatabases } from '../../node/databases.ts';
import { nodeHost } from '../../node/node-host.ts';
import { checkMigrations, migrate } from '../migrations/migrate.ts';
import { sql } from '../statements/sql.ts';

test('SQLite prepares nothing that would do something else when it runs again', async () => {
	const directory = await mkdtemp(join(tmpdir(), 'prepared-'));
	const database = await nodeHost().databases.open('test', { directory });
	try {
		await database.exclusive((t) => t.script('create table notes (at text)'));
		const impure = [
			sql`insert into notes values (datetime('now'))`,
			sql`insert into notes values (datetime())`,
			sql`insert into notes values (current_timestamp)`,
			sql`insert into notes values (random())`,
		];
		for (const [index, statement] of impure.entries()) {
			const preparing = database.prepare(`wallets/${index}`, (t) => t.query(statement));
			await assert.rejects(preparing, { code: 'FLOTILLA_DATABASE_STATEMENT', effect: 'none' });
		}
		await database.exclusive((t) =>
			t.script(
				'create table nodes (id int primary key, up int references nodes deferrable initially deferred)',
			),
		);
		const late = database.prepare('wallets/9', (t) =>
			t.query(sql`insert into nodes values (1, 9)`),
		);
		await assert.rejects(late, /deferred constraints/);
		assert.deepEqual(await database.prepared(), []);
	} finally {
		await database.close();
		await rm(directory, { recursive: true });
	}
});

test('writers do not wait forever for a prepared transaction', async () => {
	const directory = await mkdtemp(join(tmpdir(), 'prepared-'));
	const clock = new ManualClock();
	const databases = new NodeDatabases(clock, nodeHost().random, assert.fail);
	const database = await advancing(clock, databases.open('test', { directory }));
	try {
		await advancing(
			clock,
			database.exclusive((t) => t.script('create table notes (at text)')),
		);
		const write = (t: SqlSession) => t.query(sql`insert into notes values ('now')`);
		await advancing(
			clock,
			database.prepare('wallets/1', (t) => t.query(sql`select 1 as one`)),
		);
		const writing = database.transaction(write);
		const preparing = database.prepare('wallets/2', write);
		const rejected = { code: 'FLOTILLA_DATABASE_UNAVAILABLE', effect: 'none' };
		const both = Promise.all([
			assert.rejects(writing, rejected),
			assert.rejects(preparing, rejected),
		]);
		await advancing(clock, both, hostLimits.preparedWaitMs / 10);
		await advancing(clock, database.decide('wallets/1', 'abort'));
		await advancing(clock, database.transaction(write));
	} finally {
		await advancing(clock, database.close());
		await rm(directory, { recursive: true });
	}
});

test('the platform does not change the tables that the statements of a prepared transaction know', async () => {
	const directory = await mkdtemp(join(tmpdir(), 'prepared-'));
	const host = nodeHost();
	const database = await host.databases.open('test', { directory });
	try {
		const table = { name: 'table', sql: 'create table notes (at text)' };
		const check = (text: string) =>
			checkMigrations(
				database,
				{ platform: [table, { name: 'next', sql: text }], service: [] },
				host.crypto,
			);
		const renaming = 'alter table notes rename column at to at_ms';
		await migrate(database, { platform: [table], service: [] }, host);
		await database.prepare('wallets/1', (t) => t.query(sql`insert into notes (at) values ('1')`));
		assert.equal((await check('alter table notes add column text text')).length, 1);
		await assert.rejects(check(renaming), /wallets\/1 is in doubt/);
		await database.decide('wallets/1', 'commit');
		assert.equal((await check(renaming)).length, 1);
	} finally {
		await database.close();
		await rm(directory, { recursive: true });
	}
});
