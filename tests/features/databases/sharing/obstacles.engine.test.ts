// Which transactions share a commit on PostgreSQL, and what operators learn about the others.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { app, contract, service, sql } from 'flotilla';
import { adminClient, GroupCommitAdmin } from 'flotilla/admin';
import type { Database, DatabaseDeclaration, SqlStatement } from 'flotilla/engine';
import { defaultLimits } from 'flotilla/internal';
import { run } from 'flotilla/run';
import pg from 'pg';
import { z } from 'zod';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';
const admin = new pg.Pool({ connectionString: url, max: 1 });
after(() => admin.end());

async function open(
	opened: AsyncDisposableStack,
	script: string,
	declaration: DatabaseDeclaration = {},
	limits = defaultLimits,
) {
	const schema = `s${randomUUID().slice(0, 8)}`;
	const database = await postgres({ url, layout: 'schema' }).open(schema, {
		directory: '',
		declaration,
		limits,
	});
	opened.defer(async () => {
		await database.close();
		await admin.query(`drop schema ${schema} cascade`);
	});
	await database.exclusive((t) =>
		t.script(`create table flotilla_turn (); create table marks (wave text); ${script}`),
	);
	return { database, schema };
}

function times<T>(count: number, work: (index: number) => Promise<T>): Promise<T[]> {
	return Promise.all(Array.from({ length: count }, (_, index) => work(index)));
}

/** Runs a statement in four concurrent transactions, and returns whether any has followed another in one of the server. */
async function sharesOnce(database: Database, statement: SqlStatement): Promise<boolean> {
	const wave = randomUUID();
	await times(4, () =>
		database.transaction(async (t) => {
			await t.query(sql`insert into marks values (${wave})`);
			await t.query(statement);
		}),
	);
	const later = sql`select from marks where wave = ${wave} and cmin::text <> '0'`;
	return (await database.snapshot((t) => t.query(later))).rows.length > 0;
}

async function shares(database: Database, statement: SqlStatement): Promise<boolean> {
	// The first wave runs alone, until the catalogue has responded.
	await sharesOnce(database, statement);
	await database.sharingObstacles?.();
	// On a busy machine, a member may take so long that it leaves its group.
	for (let wave = 0; wave < 4; wave++) if (await sharesOnce(database, statement)) return true;
	return false;
}

const ordinary = `
	create table authors (id serial primary key, key uuid default gen_random_uuid(), name text check (name <> ''),
		created_at timestamptz default now(), updated_at timestamptz default clock_timestamp());
	create table books (id bigint generated always as identity, author int references authors on delete cascade,
		title text, words tsvector generated always as (to_tsvector('simple', title)) stored, updated_at timestamptz);
	create function touch() returns trigger language plpgsql as $$
	declare
		before books%rowtype;
		total constant integer not null := (select count(*) from authors where id = new.author);
	begin
		<<checks>> begin
			select * into strict before from books where id = old.id;
			case tg_op when 'UPDATE', 'INSERT' then assert total >= 0; else null; end case;
		exception when no_data_found or too_many_rows then
			raise exception 'no book %', old.id using errcode = 'P0001';
		end checks;
		if new is distinct from old then new.updated_at = clock_timestamp(); end if;
		return new;
	end $$;
	create trigger touch before update on books for each row execute function touch();
	create function gone() returns trigger language plpgsql as $$ begin perform pg_notify('gone', ''); return null; end $$;
	create trigger gone after delete on books execute function gone();
	create view titles as select title, upper(name) as author from books b join authors a on a.id = b.author;
	create table flotilla_boats (at timestamptz default now());
	create function stamp() returns trigger language plpgsql as 'begin new.at := tg_argv[0]; return new; end';
	create trigger stamp before update on flotilla_boats for each row execute function stamp('now');
	create trigger off before update on authors for each row execute function stamp('now');
	alter table authors disable trigger off;
	create table secrets (until timestamptz);
	alter table secrets enable row level security;
	create policy fresh on secrets using (until > now());
	create function unrelated() returns event_trigger language plpgsql as $$ begin notify changed; end $$;`;

test('a statement shares a commit unless it reaches an obstacle itself', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { database } = await open(opened, ordinary);
	const statements = [
		[
			true,
			sql`select name, created_at, current_date from authors where created_at < ${'2030-01-01'}`,
		],
		[true, sql`insert into authors (name, created_at) values ('ann', clock_timestamp())`],
		[true, sql`update authors set name = name where false`],
		[true, sql`insert into books (title) values (${'snow is known'})`],
		[true, sql`update books set title = 'a' where false`],
		[true, sql`select to_json(t) from titles t`],
		[false, sql`insert into authors (name) values ('ann')`],
		[false, sql`insert into authors (name, created_at) values ('ann', default)`],
		[false, sql`insert into authors (name, created_at) values ('ann', ${'now'})`],
		[false, sql`insert into authors (name, created_at) values ('ann', ${'now()'})`],
		[false, sql`insert into authors (name, created_at) values ('ann', ' at NOW;')`],
		[false, sql`insert into flotilla_boats default values`],
		[false, sql`update flotilla_boats set at = null`],
		[false, sql`update authors set created_at = default where false`],
		[false, sql`delete from authors where false`],
		[false, sql`select from secrets`],
		[false, sql`select count(*) from pg_locks`],
		[false, sql`select xmlelement(name a)`],
	] as const;
	for (const [isExpected, statement] of statements)
		assert.equal(await shares(database, statement), isExpected, statement.strings.join('?'));
});

test('a service can accept a shared now(), or switch sharing off', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const accepting = await open(opened, ordinary, { sharedNow: true });
	assert.ok(await shares(accepting.database, sql`insert into authors (name) values ('ann')`));
	assert.ok(!(await shares(accepting.database, sql`delete from authors where false`)));
	const off = await open(opened, '', { groupCommit: false });
	assert.ok(!(await shares(off.database, sql`select 1`)));
});

test('a member that fails beside others runs alone before its caller sees the error', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const script =
		'create table moments (at bigint primary key default extract(epoch from now()) * 1e6)';
	const { database } = await open(opened, script, { sharedNow: true });
	await database.sharingObstacles?.();
	await times(2, () =>
		database.transaction((t) => t.query(sql`insert into moments default values`)),
	);
});

for (const [change, script] of Object.entries({
	'a new default': 'alter table readings alter at set default now()',
	'a replaced function': 'create or replace function moment() returns timestamptz return now()',
	'a new trigger': `
		create function stamp() returns trigger language plpgsql as 'begin new.at := now(); return new; end';
		create trigger stamp before insert on readings for each row execute function stamp()`,
	'another table of the same name':
		'alter table readings rename to old; alter table spare rename to readings',
})) {
	test(`no commit is shared after another process has made ${change}`, { skip }, async () => {
		await using opened = new AsyncDisposableStack();
		const { database, schema } = await open(
			opened,
			`create function moment() returns timestamptz return clock_timestamp();
			create table readings (at timestamptz default moment()); create table spare (at timestamptz default now())`,
		);
		const insert = sql`insert into readings default values`;
		assert.ok(await shares(database, insert));
		await admin.query(`begin; set local search_path = ${schema}; ${script}; commit`);
		assert.ok(!(await sharesOnce(database, insert)));
	});
}

test('a session is reset after a stored function or a block, and not after other statements', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { database } = await open(
		opened,
		`create function leave(fails boolean) returns void language plpgsql as $$ begin
			perform set_config('app.tenant', 'ann', false), set_config('search_path', 'pg_catalog', false), pg_advisory_lock(7, pg_backend_pid());
			if fails then raise exception 'failed'; end if;
		end $$;
		create sequence numbers; create view next as select nextval('numbers') as next`,
		{},
		{ ...defaultLimits, databaseConnections: 1 },
	);
	const state = sql`
		select coalesce(current_setting('app.tenant', true), '') as tenant, (select count(*) from marks) as marks,
			(select count(*) from pg_locks where locktype = 'advisory' and classid = 7 and objid = pg_backend_pid()) as locks`;
	for (const kind of ['snapshot', 'transaction'] as const) {
		for (const statement of [
			sql`select leave(false)`,
			sql`select leave(true)`,
			sql`do 'begin perform leave(false); end'`,
		]) {
			// The second read may follow the first in one packet.
			const [, beside] = await Promise.all([
				database[kind]((t) => t.query(statement)).catch(({ message }) =>
					assert.match(message, /failed/),
				),
				database.snapshot((t) => t.query(state)),
			]);
			for (const { rows } of [beside, await database.snapshot((t) => t.query(state))])
				assert.deepEqual(rows, [{ tenant: '', marks: 0, locks: 0 }]);
		}
	}
	// A reset would discard the session's last value of the sequence.
	const next = sql`select next from next`;
	await database.transaction((t) => t.query(next));
	await database.sharingObstacles?.();
	const { rows } = await database.transaction((t) => t.query(next));
	assert.deepEqual(
		(await database.snapshot((t) => t.query(sql`select lastval() as next`))).rows,
		rows,
	);
});

test('a session is reset after a function that another process has just replaced', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const useTenant = (isLocal: boolean) =>
		`create or replace function use_tenant() returns text return set_config('app.tenant', 'ann', ${isLocal})`;
	const { database, schema } = await open(
		opened,
		useTenant(true),
		{},
		{ ...defaultLimits, databaseConnections: 1 },
	);
	const read = (statement: SqlStatement) => database.snapshot((t) => t.query(statement));
	const signIn = sql`select use_tenant()`;
	await read(signIn);
	await database.sharingObstacles?.();
	await admin.query(`begin; set local search_path = ${schema}; ${useTenant(false)}; commit`);
	await read(signIn);
	assert.deepEqual((await read(sql`select current_setting('app.tenant', true) as tenant`)).rows, [
		{ tenant: '' },
	]);
});

/** With an event, the platform's own statements lock its log at the start. They are no obstacles that a user could remove. */
const Bank = contract('bank', {
	version: 1,
	commands: { deposit: { timeoutMs: 60_000 } },
	events: { closed: { data: z.object({ id: z.string() }), key: 'id' } },
});

const ledger = `
	create table ledger (balance bigint not null, created_at timestamptz not null default now());
	create table visits (at timestamptz)`;

const bank = service(
	Bank,
	{ database: { dialect: 'postgres' }, migrations: [{ name: '0001', sql: ledger }] },
	({ tx }) => ({
		commands: {
			deposit: () =>
				tx(async (t) => {
					await t.run`insert into visits values (current_timestamp)`;
					const last = await t.first(
						z.object({ balance: z.int() }),
					)`select balance from ledger order by created_at desc limit 1`;
					await t.run`insert into ledger (balance) values (${(last?.balance ?? 0) + 1})`;
				}),
		},
	}),
);

test('the start logs the obstacles of the schema, and the operator API adds those of statements', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const directory = opened.use(await mkdtempDisposable(join(tmpdir(), 'sharing-')));
	const prefix = `s${randomUUID().slice(0, 8)}_`;
	opened.defer(async () => void (await admin.query(`drop database ${prefix}bank with (force)`)));
	const databases = postgres({ url, prefix });
	const causes: unknown[] = [];
	const fleet = opened.use(
		await run(app('bank', [bank]), {
			dataDir: directory.path,
			databases,
			telemetry: ({ telemetry }) => {
				telemetry.followLogs(({ fields }) => void (fields.cause && causes.push(fields.cause)));
				return {};
			},
		}),
	);
	assert.deepEqual(causes, [
		'now() in the default of ledger.created_at would give all transactions of a group the same time',
	]);
	for (let wave = 0; wave < 5; wave++) await times(4, () => fleet.client(Bank).deposit());
	const { items } = await adminClient(GroupCommitAdmin, fleet).obstacles({});
	assert.deepEqual(
		items.map(({ object }) => object),
		[
			'current_timestamp in the statement `insert into visits values (current_timestamp)`',
			'now() in the default of ledger.created_at',
		],
	);
	assert.match(items[0]?.remedy ?? '', /clock_timestamp\(\)/);
});
