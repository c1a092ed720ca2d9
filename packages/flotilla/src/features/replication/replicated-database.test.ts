import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { migrate } from '../../database/migrations/migrate.ts';
import type { Database } from '../../host/database.ts';
import { nodeHost } from '../../node/node-host.ts';
import { openSqliteWriter } from '../../node/sqlite-connection.ts';
import { replaceMember } from '../consensus/administration.ts';
import { freeAddresses, until } from '../consensus/testing-group.ts';
import { replicationLimits } from './limits.ts';
import { Proposer } from './proposer.ts';
import { TestMembers } from './testing-members.ts';

const script = (database: Database, sql: string) => database.exclusive((t) => t.script(sql));

const write = (database: Database, ...statements: string[]) =>
	database.transaction(async (t) => {
		for (const sql of statements) await t.query({ strings: [sql], values: [] });
	});

async function read(database: Database, sql: string): Promise<unknown[]> {
	const { rows } = await database.snapshot((t) => t.query({ strings: [sql], values: [] }));
	return rows.flatMap(Object.values);
}

describe('a replicated database', () => {
	let group: TestMembers;
	let count = 0;
	before(async () => {
		group = await TestMembers.start();
	});
	after(() => group[Symbol.asyncDispose]());

	async function copies(schema: string): Promise<readonly [Database, Database, Database]> {
		const name = `test-${count++}`;
		const all = await Promise.all([
			group.open('a', name),
			group.open('b', name),
			group.open('c', name),
		]);
		await script(all[0], schema);
		return all;
	}

	test('loses no update when all members write at once', async () => {
		const all = await copies(
			'create table t (id int primary key, n int); insert into t values (1, 0)',
		);
		await Promise.all(
			all.map(async (one) => {
				for (let round = 0; round < 20; round++) await write(one, 'update t set n = n + 1');
			}),
		);
		for (const one of all) assert.deepEqual(await read(one, 'select n from t'), [60]);
	});

	test('does not queue a decision behind aborts of transactions that were never prepared', async (t) => {
		const [a, b] = await copies(
			'create table t (id int primary key, n int); insert into t values (1, 0)',
		);
		const turns = t.mock.method(Proposer.prototype, 'begin');
		for (const [id, outcome, contrary] of [
			['first', 'commit', 'abort'],
			['second', 'abort', 'commit'],
		] as const) {
			await a.prepare(id, (one) => one.query({ strings: ['update t set n = n + 1'], values: [] }));
			turns.mock.resetCalls();
			const aborts = Array.from({ length: 100 }, (_, at) => b.decide(`rejected-${at}`, 'abort'));
			await Promise.all([...aborts, b.decide(id, outcome), b.decide(id, contrary)]);
			// A turn is repeated if it expires, or if the leader changes.
			assert.ok(turns.mock.callCount() <= replicationLimits.writeAttempts, 'they share a turn');
			assert.deepEqual(await a.prepared(), []);
			assert.deepEqual(await read(a, 'select n from t'), [1]);
		}
	});

	test('has one result of chance, also in a migration that changes its tables in between', async () => {
		const [a, b] = await copies(`
			create table old (id text primary key, n text default (random())); -- not; here
			insert into old (id) values ('a;b');
			alter table old rename to t; alter table t add column m text;
			update t set m = random()`);
		const rows = await read(a, 'select * from t where m is not null');
		assert.equal(rows[0], 'a;b');
		assert.deepEqual(await read(b, 'select * from t'), rows);
	});

	test('rebuilds a table at all members, and keeps the rows that refer to it', async () => {
		const [a, b] = await copies(`create table t (id int primary key); insert into t values (1), (2);
			create table child (id int primary key references t on delete cascade); insert into child select id from t`);
		const migrating = (sql: string) =>
			migrate(
				a,
				{ platform: [], service: [{ name: '1', sql }], declaration: { dialect: 'sqlite' } },
				nodeHost(),
			);
		await assert.rejects(
			migrating('alter table t rename to old; create table t (id int primary key); drop table old'),
			/Create the copy under another name/,
		);
		const rebuild = (rows: string) => `PRAGMA defer_foreign_keys=ON; PRAGMA foreign_keys=OFF;
			create table copy (id int primary key, n int); insert into copy (id) select id from t where ${rows};
			drop table t; alter table copy rename to t; PRAGMA foreign_keys=ON; PRAGMA defer_foreign_keys=OFF;`;
		await assert.rejects(migrating(rebuild('id = 1')), /leaves 1 rows of 'child'/);
		await migrating(rebuild('true'));
		await write(a, 'delete from t where id = 1 and n is null');
		for (const one of [a, b]) assert.deepEqual(await read(one, 'select id from child'), [2]);
	});

	for (const [sql, reason] of [
		['create table bad (n int)', /table bad, which has no primary key/],
		['create table bad as select 1 as n', /table bad, which has no primary key/],
		['create trigger bad after insert on t begin delete from t; end', /trigger bad/],
		['pragma legacy_alter_table = on', /pragma legacy_alter_table/],
		['pragma foreign_keys = off; pragma defer_foreign_keys = on', /pragma defer_foreign_keys/],
		[`attach ':memory:' as other`, /rejects `attach/],
		['create virtual table bad using fts5(text)', /virtual table bad/],
		['create table bad (id int primary key on conflict replace)', /in the table bad/],
		[
			'create table bad (id int primary key references t on delete cascade); drop table t',
			/bad refers/,
		],
		['create table bad (id text primary key); insert into bad values (null)', /bad\.id/],
	] as const) {
		test(`rejects by name, and changes nothing: ${sql}`, async () => {
			const [a, b] = await copies('create table t (id int primary key)');
			await assert.rejects(script(a, `insert into t values (1); ${sql}`), {
				message: reason,
				effect: 'none',
			});
			await write(a, 'insert into t values (2)');
			for (const one of [a, b]) assert.deepEqual(await read(one, 'select id from t'), [2]);
		});
	}

	test('runs a check only in the transaction, because chance or time may change its result', async () => {
		const [a, b] = await copies(
			'create table t (id int primary key check (id < 99 and random() % 8 = 0))',
		);
		await write(
			a,
			`insert or ignore into t values ${Array.from({ length: 99 }, (_, id) => `(${id})`)}`,
		);
		const select = 'select id from t order by id';
		assert.deepEqual(await read(b, select), await read(a, select));
		await assert.rejects(write(b, 'insert into t values (99)'), {
			code: 'FLOTILLA_DATABASE_CONSTRAINT',
		});
	});

	test('rejects changing a key into an equal one, and continues', async () => {
		const [a, b] = await copies(
			`create table t (id collate nocase primary key, n); insert into t values ('x', 0), (1, 0)`,
		);
		for (const id of [`'X'`, '1.0']) {
			await assert.rejects(write(a, `update t set id = ${id} where id = ${id}`), {
				message: /an equal one/,
				effect: 'none',
			});
		}
		await write(a, 'delete from t where id = 1');
		assert.deepEqual(await read(b, 'select id from t'), ['x']);
	});

	test('rejects a file whose tables did not come from the log', async () => {
		await using own = await TestMembers.start();
		const file = openSqliteWriter(`${own.directory}/a/copied.sqlite`);
		file.exec('create table t (id int primary key)');
		file.close();
		await assert.rejects(own.open('a', 'copied'), {
			code: 'FLOTILLA_DATA_MISMATCH',
			message: /did not come from the log/,
		});
	});

	test('carries a null over the default of an added column', async () => {
		const [a, b] = await copies(
			'create table t (id real primary key); insert into t values (1); alter table t add n int default 5',
		);
		await write(
			a,
			'update t set n = null',
			'insert into t values (2, 2)',
			'update t set n = 3 where id = 2',
		);
		assert.deepEqual(await read(b, 'select n from t order by id'), [null, 3]);
	});

	test('rejects a null in a key at every member, and a change of the schema in a transaction', async () => {
		const schema = `create table t (x text, y text, primary key (x, y)); insert into t values ('x', 'y')`;
		for (const one of await copies(schema)) {
			for (const sql of [`insert into t values ('x', null)`, 'update t set y = null']) {
				await assert.rejects(write(one, sql), { code: 'FLOTILLA_DATABASE_CONSTRAINT' });
			}
			await assert.rejects(write(one, 'drop table t'), /Use a migration/);
		}
	});

	test('carries cascades, swapped unique values, and the ids of deleted rows', async () => {
		const [a, b] = await copies(`
			create table t (id integer primary key autoincrement, name text unique);
			create table child (id int primary key, parent int references t on delete cascade on update cascade);
			insert into t (name) values ('x'), ('y'), ('z'); insert into child values (1, 1), (3, 3)`);
		const rename = (id: number, name: string) => `update t set name = '${name}' where id = ${id}`;
		await write(a, rename(1, '-'), rename(2, 'x'), rename(1, 'y'));
		await write(
			a,
			'update t set id = 0 where id = 1',
			`insert into t (name) values ('gone')`,
			'delete from t where id > 2',
		);
		await write(b, `insert into t (name) values ('new')`);
		assert.deepEqual(await read(b, 'select * from t order by id'), [0, 'y', 2, 'x', 5, 'new']);
		assert.deepEqual(await read(b, 'select * from child'), [1, 0]);
	});

	test('rejects only the transaction that is too large, or breaks a deferred key', async (t) => {
		// A loaded machine takes seconds to carry 8 MiB to three members in one thread.
		const { clock } = group.host;
		const setTimer = clock.setTimer.bind(clock);
		t.mock.method(clock, 'setTimer', (ms: number, run: () => void) =>
			setTimer(
				Math.round(ms) === replicationLimits.quorumTimeoutMs
					? replicationLimits.startQuorumTimeoutMs
					: ms,
				run,
			),
		);
		const [a, b] = await copies('create table t (id int primary key, data blob)');
		const sizes = [-1_000, 0, -1_000].map((more) => replicationLimits.changesBytes + more);
		await Promise.all(
			sizes.map((size, id) => {
				const written = write(id === 0 ? b : a, `insert into t values (${id}, zeroblob(${size}))`);
				return id === 1
					? assert.rejects(written, { message: /the limit is/, effect: 'none' })
					: written;
			}),
		);
		assert.deepEqual(await read(b, 'select id from t order by id'), [0, 2]);
		await script(
			a,
			'create table child (id int primary key references t DEFERRABLE INITIALLY DEFERRED)',
		);
		await assert.rejects(write(b, 'insert into child values (1)'), {
			code: 'FLOTILLA_DATABASE_CONSTRAINT',
		});
	});

	test('runs a migration again if another member writes during it', async () => {
		const [a, b] = await copies('create table t (id int primary key); insert into t values (1)');
		let overtaking: Promise<void> | undefined;
		await a.exclusive(async (t) => {
			await t.script('update t set id = id * 10');
			overtaking ??= write(b, 'update t set id = id + 1');
			await overtaking;
		});
		assert.deepEqual(await read(b, 'select id from t'), [20]);
	});

	test('runs a transaction that only reads, or fails, again if another member writes during it', async () => {
		for (const fails of [false, true]) {
			const [a, b] = await copies('create table t (id int primary key); insert into t values (1)');
			let overtaking: Promise<void> | undefined;
			const seen = a.exclusive(async (t) => {
				const { rows } = await t.query({ strings: ['select id from t'], values: [] });
				overtaking ??= write(b, 'update t set id = 2');
				await overtaking;
				if (fails) throw new Error(`${rows[0]?.id}`);
				return `${rows[0]?.id}`;
			});
			assert.equal(await seen.catch(({ message }: Error) => message), '2');
		}
	});
});

test('a new member, and one without its SQLite file, get every value from a snapshot', async () => {
	await using group = await TestMembers.start({ protocol: 'paxos', snapshotAfterEntries: 5 });
	const a = await group.open('a', 'test');
	await script(
		a,
		`create table t (id integer primary key autoincrement, value, twice as (id * 2));
		create table pairs (x int, y int, primary key (y, x)) without rowid;
		create view every as select id, quote(value), twice from t union all select x, y, 0 from pairs order by 1, 2;
		insert into t (value) values (null), (0.1 + 0.2), (9223372036854775807), (x'00ff'), ('it''s\n😀'), (2.0);
		insert into pairs select a.id * 10 + b.id, c.id from t a, t b, t c`,
	);
	await group.stop('c');
	for (let round = 0; round < 20; round++)
		await write(a, 'insert into t (value) values (random())');
	const { c: _dead, ...living } = group.members;
	group.members = { ...living, ...(await freeAddresses(['d'])) };
	await Promise.all([
		group.start('d'),
		replaceMember(group, { member: 'c', by: 'd', timeoutMs: 60_000 }),
	]);
	await group.stop('b');
	rmSync(`${group.directory}/b/test.sqlite`);
	await group.start('b');
	for (const name of ['b', 'd']) {
		const copy = await group.open(name, 'test');
		await write(copy, `insert into t (value) values ('${name}')`);
		assert.deepEqual(await read(copy, 'select * from every'), await read(a, 'select * from every'));
	}
	// The list of a lacks d.
	let isHeard = false;
	(await group.open('d', 'test')).onNotify(() => {
		isHeard = true;
	});
	await until(() => a.notify('') ?? isHeard);
});

test('a purge removes deleted rows from the logs and the snapshots of all members', async (t) => {
	await using group = await TestMembers.start();
	const { clock } = group.host;
	const setTimer = clock.setTimer.bind(clock);
	t.mock.method(clock, 'setTimer', (ms: number, run: () => void) =>
		setTimer(ms === replicationLimits.purgeDelayMs ? 0 : ms, run),
	);
	const holders = (): string[] =>
		readdirSync(group.directory, { recursive: true, encoding: 'utf8' }).filter((path) => {
			try {
				return readFileSync(`${group.directory}/${path}`).includes('Ada Lovelace');
			} catch {
				return false; // A directory, or a file that is gone by now.
			}
		});
	const a = await group.open('a', 'test');
	await script(
		a,
		`create table t (id int primary key, name text); insert into t values (1, 'Ada Lovelace')`,
	);
	await write(a, 'delete from t');
	assert.ok(holders().some((path) => path.includes('log')));
	a.purge?.();
	await until(() => holders().length === 0);
});
