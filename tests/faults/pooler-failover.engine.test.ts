import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { type App, app, contract, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { aggregate } from 'flotilla/event-sourcing';
import { locks } from 'flotilla/locks';
import { projection } from 'flotilla/projections';
import { sessions } from 'flotilla/sessions';
import { z } from 'zod';
import { startPooler, withoutPooler } from '../../packages/engines/postgres/src/testing-pooler.ts';
import {
	runAsAdministrator,
	testServers,
} from '../../packages/engines/postgres/src/testing-server.ts';
import { Replay } from '../features/sagas/testing-replay.ts';
import { testOnPostgres } from './crash/on-postgres.ts';

const Value = z.object({ value: z.union([z.number(), z.string()]) });
const Cells = contract('cells', { version: 1, commands: { write: { input: Value } } });

function cells(...scripts: readonly string[]): App {
	const migrations = scripts.map((text, index) => ({
		name: `${index}`,
		sql: { sqlite: '', postgres: text },
	}));
	return app('cells', [
		service(Cells, { migrations }, ({ tx }) => ({
			commands: {
				write: ({ value }) =>
					tx(async (t) => void (await t.run`insert into cells (value) values (${value})`)),
			},
		})),
	]);
}

function start(replay: Replay, app: App, database: { readonly url: string }) {
	return replay.start(app, 'data', {
		databases: postgres({ ...database, layout: 'schema' }),
		host: { ...nodeHost(), logs: replay.sink },
		limits: { databaseConnections: 2 },
	});
}

// https://github.com/gpustack/gpustack/issues/6105: connections stayed on a primary that had become a standby.
test('a service leaves a pooler whose server has become a standby', {
	skip: withoutPooler,
}, async (t) => {
	await using servers = await testServers(process.env.FLOTILLA_POSTGRES_URL ?? '');
	if (servers === undefined) return t.skip('the server binaries are elsewhere');
	const primary = await servers.start();
	const standby = await servers.follow(primary);
	// A redirect aborts the logins in flight, after which PgBouncer would attempt no other for 15 seconds.
	const settings = ['pool_mode = transaction', 'server_login_retry = 0'];
	await using pooler = await startPooler(primary.url, ...settings);
	await using replay = new Replay();
	const url = `postgres://postgres@${new URL(pooler.url).host},127.0.0.1:${primary.port}/postgres`;
	const { write } = (
		await start(replay, cells('create table cells (value bigint)'), { url })
	).client(Cells);
	await write({ value: 1 });
	await pooler.redirect(standby.port);
	// Each of the two connections may fail once.
	for (const value of [2, 3]) {
		await write({ value }).catch((error) =>
			assert.equal(error.code, 'FLOTILLA_DATABASE_UNAVAILABLE'),
		);
	}
	await write({ value: 4 });
});

// https://github.com/xataio/pgstream/pull/1208: a prepared statement kept the type that its column once had.
testOnPostgres('a column that gets a wider type fails no call', ['cells'], async (database) => {
	await using replay = new Replay();
	const { write } = (
		await start(replay, cells('create table cells (value integer)'), database)
	).client(Cells);
	const table = `${database.prefix}cells.cells`;
	const writeOnBothConnections = (value: number | string) =>
		Promise.all(Array.from({ length: 8 }, () => write({ value })));
	for (let round = 0; round < 3; round++) await writeOnBothConnections(1);
	for (const [type, value] of [
		['bigint', 2 ** 40],
		['real', 0.5],
		['double precision', 0.123456789012],
		['text', 'one'],
	] as const) {
		await runAsAdministrator(
			database.url,
			`truncate ${table}; alter table ${table} alter value type ${type}`,
		);
		for (let round = 0; round < 3; round++) await writeOnBothConnections(value);
		const stored = await runAsAdministrator(
			database.url,
			`select distinct value::text from ${table}`,
		);
		assert.deepEqual([...stored], [{ value: `${value}` }]);
	}
});

// https://github.com/drizzle-team/drizzle-kit-mirror/issues/525: migrations that worked one by one failed in one transaction.
testOnPostgres('migrations run together as they do one by one', ['cells'], async (database) => {
	await using replay = new Replay();
	const scripts = [
		`create type mood as enum ('sad');
		create table cells (id bigint primary key);
		create table links (cell bigint references cells deferrable initially deferred)`,
		'insert into links values (1); insert into cells values (1), (2) -- The link comes first.',
		'alter table links add column note text; delete from cells where id = 2',
		'alter table cells add column note text; insert into links values (3); insert into cells values (3)',
		"do $$ begin alter type mood add value 'glad'; end $$",
		"alter table cells add column value mood default 'glad'",
	];
	await (await start(replay, cells(...scripts), database)).close();
	await assert.rejects(start(replay, cells(...scripts, 'insert into links values (4)'), database), {
		code: 'FLOTILLA_MIGRATION_FAILED',
		effect: 'none',
		message: /The migration '6'.*links_cell_fkey/,
	});
});

const Sale = z.object({ id: z.string() });
const Sales = contract('sales', {
	version: 1,
	queries: { count: { input: z.object({ after: z.string() }), output: z.object({ n: z.int() }) } },
	commands: { sell: { input: Sale, output: z.string() } },
	events: { sold: { data: Sale, key: 'id' } },
});

/** Has the tables of all features that a service can list, and a projection that counts its sales. */
function sales(version: number): App {
	const all = projection('all', {
		version,
		tables: { sold: { columns: 'id text primary key' } },
		from: { sales: Sales },
		on: {
			sales: { sold: ({ id }, { t, tables }) => t.run`insert into ${tables.sold} values (${id})` },
		},
	});
	const till = aggregate('till', {
		state: z.object({}),
		initial: {},
		events: { opened: Sale },
		evolve: { opened: () => ({}) },
	});
	const options = {
		migrations: [],
		projections: [all],
		aggregates: [till],
		uses: [locks, sessions],
	};
	return app('sales', [
		service(Sales, options, ({ tx, read }) => ({
			queries: {
				count: ({ after }) =>
					read(
						(t) => t.one(z.object({ n: z.int() }))`select count(*) as n from ${all.tables.sold}`,
						{ after },
					),
			},
			commands: {
				sell: (sale) =>
					tx((t) => {
						t.emit.sold(sale);
						return t.token();
					}),
			},
		})),
	]);
}

// https://github.com/timgit/pg-boss/issues/387: a table without a primary key rejected deletes once it was published.
testOnPostgres(
	'logical replication can publish every table of the platform',
	['sales'],
	async (database) => {
		await using replay = new Replay();
		await start(replay, sales(1), database);
		const withoutKey = await runAsAdministrator(
			database.url,
			`
		select relname from pg_class
		where relnamespace = '${database.prefix}sales'::regnamespace and relkind = 'r' and pg_get_replica_identity_index(oid) is null`,
		);
		// It has no rows, and is only locked.
		assert.deepEqual([...withoutKey], [{ relname: 'flotilla_turn' }]);
	},
);

// https://github.com/JasperFx/marten/issues/624: a rebuild left out the events after a gap of more than 100 positions.
testOnPostgres(
	'a projection and its next version read across gaps of any size',
	['sales'],
	async (database) => {
		await using replay = new Replay();
		const first = await start(replay, sales(1), database);
		const { sell, count } = first.client(Sales);
		for (const [index, position] of [1, 200, 1e6, 2 ** 31, 2 ** 52].entries()) {
			await runAsAdministrator(
				database.url,
				`select setval('${database.prefix}sales.flotilla_log_positions', ${position})`,
			);
			assert.deepEqual(await count({ after: await sell({ id: `${index}` }) }), { n: index + 1 });
		}
		await first.close();
		const second = (await start(replay, sales(2), database)).client(Sales);
		assert.deepEqual(await second.count({ after: await second.sell({ id: 'last' }) }), { n: 6 });
	},
);
