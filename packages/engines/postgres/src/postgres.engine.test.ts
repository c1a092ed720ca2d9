import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { databaseSuite } from '@flotilla/conformance';
import type { Database, SqlSession, SqlStatement, SqlValue } from 'flotilla/engine';
import connect from 'postgres';
import { postgres } from './postgres-databases.ts';
import { drop, freshName, open } from './testing-databases.ts';
import { openPostgresProxy } from './testing-proxy.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;

if (server === undefined) {
	test('PostgreSQL as a database', { skip: 'FLOTILLA_POSTGRES_URL is not set' }, () => {});
} else {
	databaseSuite('PostgreSQL with a database for each service', () =>
		open(server, { layout: 'database' }),
	);
	databaseSuite('PostgreSQL with a schema for each service, without group commit', () =>
		open(server, { layout: 'schema', groupCommit: false }),
	);
	databaseSuite('PostgreSQL with every second transaction run twice', () =>
		open(server, { layout: 'schema', rerunShare: 0.5 }),
	);
	describe('PostgreSQL', () => ownScenarios(server));
}

function ownScenarios(url: string): void {
	const admin = connect(url, { max: 2, onnotice: () => {} });
	after(() => admin.end());

	test('a server that cannot be reached is named without its password', async () => {
		const databases = postgres({ url: 'postgres://ann:s3cret@127.0.0.1:1/postgres' });
		await assert.rejects(databases.open('orders', { directory: '' }), (error: Error) => {
			assert.match(error.message, /orders at 127\.0\.0\.1:1 .*ECONNREFUSED/);
			assert.doesNotMatch(error.message, /s3cret/);
			return (error as { code?: string }).code === 'FLOTILLA_DATABASE_UNAVAILABLE';
		});
	});

	test('options that make no sense are rejected at once', () => {
		assert.throws(() => postgres({ url: 'http://127.0.0.1' }), { code: 'FLOTILLA_CONFIGURATION' });
		assert.throws(() => postgres({ url, prefix: 'Shop"' }), TypeError);
	});

	test('an invalid or overlong name is rejected', async () => {
		const databases = postgres({ url });
		for (const name of ['a"b', 'A', '', 'a'.repeat(64)]) {
			await assert.rejects(databases.open(name, { directory: '' }), TypeError);
		}
	});

	test('a database that cannot hold every string is rejected', async () => {
		const name = freshName();
		const physicalName = name.replaceAll('-', '_');
		await admin.unsafe(
			`create database "${physicalName}" template template0 encoding 'LATIN1' locale 'C'`,
		);
		await assert.rejects(postgres({ url }).open(name, { directory: '' }), {
			code: 'FLOTILLA_DATABASE_UNAVAILABLE',
			message: /its encoding is LATIN1, .* 'UTF8'/,
		});
		await drop(url, 'database', physicalName);
	});

	for (const layout of ['database', 'schema'] as const) {
		test(`several processes may be the first to open a service (${layout})`, async () => {
			const name = freshName();
			const databases = postgres({ url, layout, prefix: 'shop_' });
			const opened = await Promise.all(
				Array.from({ length: 4 }, () => databases.open(name, { directory: '' })),
			);
			await makeCounter(opened[0] as Database);
			for (const database of opened) assert.equal(await counterOf(database), 0);
			await Promise.all(opened.map((database) => database.close()));
			await drop(url, layout, `shop_${name.replaceAll('-', '_')}`);
		});
	}

	test('services with a schema each do not see each other', async () => {
		const [one, two] = [
			await open(url, { layout: 'schema' }),
			await open(url, { layout: 'schema' }),
		];
		await makeCounter(one.database);
		await assert.rejects(counterOf(two.database), { code: 'FLOTILLA_DATABASE_STATEMENT' });
		await Promise.all([one.close(), two.close()]);
	});

	test('a connection that is lost before COMMIT has changed nothing, and the next one works', async () => {
		const subject = await open(url, { layout: 'schema' });
		const { database } = subject;
		await makeCounter(database);
		const outcome = database.transaction(async (t) => {
			await increment(t);
			await t.query(sql`select pg_terminate_backend(pg_backend_pid())`);
		});
		await assert.rejects(outcome, { code: 'FLOTILLA_DATABASE_UNAVAILABLE', effect: 'none' });
		await database.transaction(increment);
		assert.equal(await counterOf(database), 1);
		await subject.close();
	});

	test('idle connections that the server has closed are replaced unnoticed', async () => {
		const subject = await open(url, { layout: 'schema' });
		const { database } = subject;
		await makeCounter(database);
		await Promise.all(Array.from({ length: 8 }, () => database.transaction(increment)));
		const ended = await admin`select pid, pg_terminate_backend(pid) from pg_stat_activity
			where application_name = ${`flotilla ${database.name}`}`;
		const pids = ended.map(({ pid }) => Number(pid));
		for (let left = 1; left > 0;) {
			({ length: left } = await admin`select 1 from pg_stat_activity where pid = any(${pids})`);
		}
		await new Promise((resolve) => setTimeout(resolve, 50));
		await database.transaction(increment);
		assert.equal(await counterOf(database), 9);
		await subject.close();
	});

	for (const arrives of [true, false]) {
		test(`a COMMIT without a response may have happened (it has ${arrives ? '' : 'not '}arrived)`, async () => {
			using proxy = await openPostgresProxy(url);
			const subject = await open(proxy.url, { layout: 'schema' });
			const { database } = subject;
			await makeCounter(database);
			// The fault must not hit a lookup in the catalogue.
			await assert.rejects(database.transaction((t) => increment(t).then(() => assert.fail())));
			await database.sharingObstacles?.();
			proxy.breakAt('commit', arrives ? 'deliver and cut' : 'cut');
			const outcome = database.transaction(increment);
			await assert.rejects(outcome, { code: 'FLOTILLA_COMMIT_UNKNOWN', effect: 'unknown' });
			// The server may still be committing.
			const expected = arrives ? 1 : 0;
			for (
				let attempts = 0;
				attempts < 100 && (await counterOf(database)) !== expected;
				attempts += 1
			);
			assert.equal(await counterOf(database), expected);
			await subject.close();
		});
	}

	test('the rest of a transaction never runs without its beginning', async () => {
		using proxy = await openPostgresProxy(url);
		const subject = await open(proxy.url, { layout: 'schema', limits: { databaseConnections: 1 } });
		const { database } = subject;
		await makeCounter(database);
		await database.exclusive((t) => t.script('create table blobs (bytes bytea)'));
		// Larger than all buffers, so the next statements wait within this process.
		const blob = new Uint8Array(4_000_000).fill(0xab);
		let expected = 0;
		for (let round = 0; round < 5; round += 1) {
			proxy.breakAt('abababab', 'cut');
			const outcome = database.transaction((t) =>
				Promise.all([
					t.query(sql`insert into blobs values (${blob})`),
					...Array.from({ length: 5 }, () => t.query(sql`update counter set value = value + 1`)),
				]),
			);
			// The transaction may have run again as a whole on another connection.
			expected += await outcome.then(
				() => 5,
				({ code, effect }) => {
					assert.deepEqual([code, effect], ['FLOTILLA_DATABASE_UNAVAILABLE', 'none']);
					return 0;
				},
			);
			// By now the driver would have reconnected.
			await new Promise((resolve) => setTimeout(resolve, 100));
			assert.equal(await counterOf(database), expected);
		}
		await subject.close();
	});

	test('a transaction sends what it need not wait for at once', async () => {
		using proxy = await openPostgresProxy(url);
		const subject = await open(proxy.url, { layout: 'schema', limits: { databaseConnections: 1 } });
		const { database } = subject;
		await makeCounter(database);
		const read = (t: SqlSession) => t.query(sql`select value from counter`);
		const change = (t: SqlSession) => t.query(sql`update counter set value = ${1}`);
		const works = {
			'a snapshot': () => database.snapshot(read),
			'a snapshot of two statements': () =>
				database.snapshot(async (t) => {
					await t.query(sql`select 1 as one`);
					await read(t);
				}),
			'a transaction': () =>
				database.transaction(async (t) => {
					await read(t);
					void change(t);
					void change(t);
				}),
		};
		const packets: Record<string, number> = {};
		for (const [name, work] of Object.entries(works)) {
			// By then all statements are prepared.
			for (let times = 0; times < 3; times += 1) await work();
			const before = proxy.packets;
			await work();
			packets[name] = proxy.packets - before;
		}
		assert.deepEqual(packets, {
			'a snapshot': 1,
			'a snapshot of two statements': 3,
			'a transaction': 2,
		});
		await subject.close();
	});

	test('the wait for a response that never arrives times out', async () => {
		using proxy = await openPostgresProxy(url);
		const subject = await open(proxy.url, {
			layout: 'schema',
			limits: { statementTimeoutMs: 100 },
		});
		const { database } = subject;
		await makeCounter(database);
		proxy.breakAt('update counter', 'swallow');
		const beganMs = performance.now();
		const outcome = database.transaction(increment);
		await assert.rejects(outcome, { code: 'FLOTILLA_DATABASE_UNAVAILABLE', effect: 'none' });
		assert.ok(performance.now() - beganMs < 10_000);
		assert.equal(await counterOf(database), 0);
		await subject.close();
	});

	test('a statement that takes too long is ended by the server', async () => {
		const subject = await open(url, { layout: 'schema', limits: { statementTimeoutMs: 100 } });
		const { database } = subject;
		const outcome = database.transaction((t) => t.query(sql`select pg_sleep(10)`));
		await assert.rejects(outcome, { code: 'FLOTILLA_DATABASE_UNAVAILABLE', effect: 'none' });
		// Migrations have no timeout.
		await database.exclusive((t) => t.script('select pg_sleep(0.3)'));
		await subject.close();
	});

	test('two processes that change one row lose no update', async () => {
		const subject = await open(url, { layout: 'schema' });
		const { database } = subject;
		const other = await subject.reopen();
		await makeCounter(database);
		const all = [database, other].flatMap((opened) =>
			Array.from({ length: 40 }, () => opened.transaction(increment)),
		);
		await Promise.all(all);
		assert.equal(await counterOf(database), 80);
		await other.close();
		await subject.close();
	});

	test('a transaction that loses every time is given up', async () => {
		const subject = await open(url, { layout: 'schema', random: { next: () => 0 } });
		let runs = 0;
		const outcome = subject.database.transaction(async (t) => {
			runs += 1;
			await t.query(sql`do $$ begin raise exception using errcode = '40001'; end $$`).catch(() => {
				throw new Error('it may believe that this is something else');
			});
		});
		await assert.rejects(outcome, { code: 'FLOTILLA_DATABASE_CONTENTION', effect: 'none' });
		// From the seventh conflict on it runs alone, twice each time. One run ends early, to leave a group.
		assert.equal(runs, 6 + 5 * 2 + 1);
		await subject.close();
	});

	test('a table that another process changes does not confuse prepared statements', async () => {
		const subject = await open(url, { layout: 'schema' });
		const { database } = subject;
		const other = await subject.reopen();
		await makeCounter(database);
		const read = () => database.snapshot((t) => t.query(everything));
		const everything = sql`select * from counter`;
		await Promise.all(Array.from({ length: 30 }, read));
		await other.exclusive((t) => t.script('alter table counter add column note text'));
		const results = await Promise.all(Array.from({ length: 30 }, read));
		for (const { rows } of results) assert.deepEqual(rows, [{ value: 0, note: null }]);
		await other.close();
		await subject.close();
	});

	test('a changed table does not confuse statements that were sent together', async () => {
		const subject = await open(url, { layout: 'schema', limits: { databaseConnections: 1 } });
		const { database } = subject;
		await makeCounter(database);
		const everything = sql`select * from counter`;
		const change = sql`update counter set value = value + 1`;
		const works: ((t: SqlSession) => Promise<unknown>)[] = [
			(t) => Promise.all([t.query(everything), t.query(change)]),
			async (t) => {
				void t.query(change);
				void t.query(everything);
			},
		];
		let expected = 0;
		for (const [index, work] of works.entries()) {
			for (let times = 0; times < 3; times += 1) await database.transaction(work);
			await database.exclusive((t) => t.script(`alter table counter add column c${index} text`));
			await database.transaction(work);
			expected += 4;
			assert.equal(await counterOf(database), expected);
		}
		await subject.close();
	});

	test('a script that ends its own transaction fails with an error that says it may have taken effect', async () => {
		const subject = await open(url, { layout: 'schema' });
		for (const script of ['create table a (b text); commit', 'commit; begin', 'rollback']) {
			const outcome = subject.database.exclusive((t) => t.script(script));
			await assert.rejects(outcome, { code: 'FLOTILLA_DATABASE_STATEMENT', effect: 'unknown' });
		}
		await subject.close();
	});

	test('commits are durable even where the server defaults to less', async () => {
		const subject = await open(url, { layout: 'database' });
		await subject.database.exclusive((t) =>
			t.script(`do $$ begin execute format(
				'alter database %I set synchronous_commit = off', current_database()); end $$`),
		);
		await subject.database.close();
		const database = await subject.reopen();
		const { rows } = await database.snapshot((t) => t.query(sql`show synchronous_commit`));
		assert.deepEqual(rows, [{ synchronous_commit: 'on' }]);
		await database.close();
		await subject.close();
	});

	test('no more connections are made than were allowed, and none is left after closing', async () => {
		const subject = await open(url, { layout: 'schema', limits: { databaseConnections: 3 } });
		const { database } = subject;
		const mine = `flotilla ${database.name}`;
		const count = async (): Promise<number> => {
			const rows = await admin`select 1 from pg_stat_activity where application_name = ${mine}`;
			return rows.length;
		};
		await makeCounter(database);
		const work = Array.from({ length: 50 }, () => database.transaction(increment));
		assert.ok((await count()) <= 4);
		await Promise.all([database.close(), ...work]);
		await subject.close();
	});

	test('dynamically built statements do not pile up on the server', async () => {
		const subject = await open(url, { layout: 'schema', limits: { databaseConnections: 1 } });
		const { rows } = await subject.database.snapshot(async (t) => {
			for (let index = 0; index < 100; index += 1) {
				await t.query({ strings: [`select ${index}`], values: [] });
				await t.query(sql`select 1 as one`);
			}
			return t.query(
				sql`select statement from pg_prepared_statements where statement ~ '^select [0-9]'`,
			);
		});
		assert.deepEqual(rows, [{ statement: 'select 1 as one' }]);
		await subject.close();
	});

	test('notifications come again after the connection for them was lost', async (t) => {
		const subject = await open(url, { layout: 'schema' });
		const { database } = subject;
		const other = await subject.reopen();
		t.after(() => other.close().then(subject.close));
		// An empty notification means that others may have been lost. New ones may overtake it.
		const heard = ['', 'hello'].map((expected) => {
			const arrived = Promise.withResolvers<void>();
			other.onNotify((message) => message === expected && arrived.resolve());
			return arrived.promise;
		});
		await admin`select pg_terminate_backend(pid, 5000) from pg_stat_activity
			where application_name = ${`flotilla ${database.name}`}`;
		const again = setInterval(() => database.notify('hello'), 20);
		t.after(() => clearInterval(again));
		await Promise.all(heard);
	});

	test('a notification that is too long is rejected at once', async () => {
		const subject = await open(url, { layout: 'schema' });
		assert.throws(() => subject.database.notify('ü'.repeat(2_001)), TypeError);
		await subject.close();
	});
}

async function makeCounter(database: Database): Promise<void> {
	await database.exclusive((t) =>
		t.script('create table counter (value bigint not null); insert into counter values (0)'),
	);
}

async function increment(t: SqlSession): Promise<void> {
	const { rows } = await t.query(sql`select value from counter`);
	await t.query(sql`update counter set value = ${(rows[0]?.value as number) + 1}`);
}

async function counterOf(database: Database): Promise<unknown> {
	const { rows } = await database.snapshot((t) => t.query(sql`select value from counter`));
	return rows[0]?.value;
}

function sql(strings: TemplateStringsArray, ...values: readonly SqlValue[]): SqlStatement {
	return { strings, values };
}
