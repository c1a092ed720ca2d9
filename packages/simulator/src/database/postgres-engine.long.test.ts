import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { borrowPostgres } from '@flotilla/pglite/simulation';
import { Chance } from '../kernel/chance.ts';
import { type Access, lockedOut } from './database-engine.ts';
import { PostgresEngine } from './postgres-engine.ts';

const START_MS = Date.UTC(2030, 0, 1);

const statementOf = (text: string) => ({ strings: [text], values: [] });

/** An engine whose clock advances by a second at each read. All tests borrow the same server. */
async function openEmpty(context: TestContext, seed = 1) {
	const loans = new DisposableStack();
	const loan = loans.use(await borrowPostgres('shop', ['uuid-ossp']));
	const release = (): void => loans.dispose();
	let nowMs = START_MS;
	const engine = new PostgresEngine(
		{ server: loan.server, declarations: new Map([['shop', { dialect: 'postgres' }]]) },
		{
			service: 'shop',
			random: new Chance(seed).stream('database'),
			wallMs: () => (nowMs += 1_000),
		},
	);
	context.after(release);
	const begin = (access: Access = 'write') => {
		const transaction = engine.begin(access, 'serializable');
		const enter = () => {
			assert.ok(transaction.enter(), 'the transaction has lost');
			return transaction;
		};
		return {
			transaction,
			run: (text: string) => enter().execute(statementOf(text)).result.rows,
			script: (text: string) => enter().script(text),
			commit: (preparedAs?: string) => enter().commit(preparedAs),
		};
	};
	const rows = (text: string) => engine.rows(statementOf(text));
	return { engine, server: loan.server, begin, rows, release };
}

async function open(context: TestContext, tables: string, seed = 1) {
	const opened = await openEmpty(context, seed);
	const migration = opened.begin('exclusive');
	migration.script(`set search_path = public; ${tables}`);
	migration.commit();
	return opened;
}

const things = `
	create extension "uuid-ossp";
	create table things (
		id serial, number bigint generated always as identity (cache 5), v4 uuid default gen_random_uuid(),
		v7 uuid default uuidv7(), ossp uuid default uuid_generate_v4(), luck float8 default random(),
		dice int[] default array_shuffle('{1,2,3,4,5,6,7,8}'::int[]),
		began timestamptz default now(), at timestamptz default clock_timestamp())`;
const addThing = 'insert into things default values returning *';

test('overlapping transactions commit the times, random values and numbers that they returned', async (context) => {
	const { begin, rows } = await open(context, things);
	const [one, other] = [begin(), begin()];
	const added = [one, other, one, other, one].flatMap(({ run }) => run(addThing));
	assert.deepEqual(other.run(`select currval('things_id_seq') as id`), [{ id: 4 }]);
	other.commit();
	one.commit();
	assert.deepEqual(rows('select * from things order by id'), added);
	assert.deepEqual(
		added.map(({ id }) => id),
		[1, 2, 3, 4, 5],
	);
	for (const column of ['number', 'v4', 'v7', 'ossp', 'luck', 'dice', 'at']) {
		assert.equal(new Set(added.map((row) => row[column])).size, added.length, column);
	}
	assert.equal(new Set(added.map(({ began }) => began)).size, 2);
	assert.match(String(added[0]?.began), /^2030-01-01 00:00:\d\d\+00$/);
});

test('a server that has served another seed gives the same results again', async (context) => {
	const servers = new Set<unknown>();
	const play = async (seed: number) => {
		const { begin, rows, release, server } = await open(context, things, seed);
		servers.add(server);
		const [done, prepared, unfinished] = [begin(), begin(), begin()];
		done.run('insert into things select from generate_series(1, 3000)');
		done.commit();
		prepared.run(addThing);
		prepared.commit('left over');
		const found = rows(
			`select *, ctid, xmin, tableoid, to_tsvector('english', 'cats') from things`,
		);
		unfinished.run(addThing);
		release();
		return found;
	};
	const [first, other, again] = [await play(1), await play(2), await play(1)];
	assert.deepEqual(again, first);
	assert.notEqual(other[0]?.luck, first[0]?.luck);
	assert.notEqual(other[0]?.v4, first[0]?.v4);
	assert.equal(servers.size, 1);
});

test('first migrations that an earlier run has sent are copied, and nothing shows the difference', async (context) => {
	const play = async (seed: number, notes: readonly string[]) => {
		const { begin, rows, release, server } = await openEmpty(context, seed);
		// The earlier reads of a run must not matter.
		for (let read = 0; read < seed; read++) rows(`select ${read} from pg_class`);
		// Only a server that runs the insert draws its random values.
		let draws = 0;
		const beginTemplate = server.beginTemplate.bind(server);
		const { mock } = context.mock.method(
			server,
			'beginTemplate',
			(ms: number, draw: () => number) =>
				beginTemplate(ms, () => {
					draws++;
					return draw();
				}),
		);
		const migration = begin('exclusive');
		migration.run('select 1');
		mock.restore();
		draws = 0;
		migration.script(`set search_path = public; ${things}; ${addThing}`);
		for (const note of notes) migration.script(`create table ${note} (id serial)`);
		const seen = migration.run('select *, xmin from things');
		const isSkipped = draws === 0;
		migration.run(addThing);
		migration.commit();
		const found = rows('select *, ctid, xmin, tableoid from things');
		const tables = rows(`select oid, relname from pg_class where relname like 'note_'`);
		release();
		return { isSkipped, results: { seen, found, tables } };
	};
	const first = await play(1, ['note1', 'note2']);
	const other = await play(2, ['note1', 'note2']);
	const again = await play(1, ['note1', 'note2']);
	assert.deepEqual(
		[first, other, again].map(({ isSkipped }) => isSkipped),
		[false, true, true],
	);
	assert.deepEqual(again.results, first.results);
	assert.deepEqual(other.results.seen, first.results.seen);
	assert.notEqual(other.results.found[1]?.v4, first.results.found[1]?.v4);
	// Each of these begins like the template before it.
	for (const notes of [['note1', 'note3'], ['note1'], ['note1', 'note2']]) {
		const { results } = await play(1, notes);
		assert.deepEqual(results.tables.map(({ relname }) => relname).sort(), notes);
		if (notes[1] === 'note2') assert.deepEqual(results, first.results);
	}
});

test('first migrations are invisible until they commit, and survive other transactions', async (context) => {
	for (const round of ['without a template', 'with one']) {
		const { begin, rows, release } = await openEmpty(context);
		const isVisible = () => rows(`select from pg_class where relname = 'drafts'`).length > 0;
		const table = 'create table public.drafts (id serial, v4 uuid default gen_random_uuid())';
		const [abandoned, migration] = [begin('exclusive'), begin('exclusive')];
		abandoned.script(table);
		abandoned.transaction.leave();
		migration.script(table);
		assert.equal(isVisible(), false, round);
		const added = migration.run('insert into drafts default values returning *');
		assert.equal(isVisible(), false, round);
		migration.commit();
		assert.deepEqual(rows('select * from drafts'), added, round);
		// A later migration does not start from an empty server.
		assert.deepEqual(begin('exclusive').run('select * from drafts'), added, round);
		release();
	}
});

test('a transaction loses if a commit has changed what it read, and its numbers stay taken', async (context) => {
	const { begin } = await open(context, 'create table seats (id serial, name text unique)');
	const [loser, winner, later] = [begin(), begin(), begin()];
	loser.run(`insert into seats (name) values ('a')`);
	winner.run(`insert into seats (name) values ('a')`);
	winner.commit();
	assert.equal(loser.transaction.enter(), false);
	loser.transaction.leave();
	assert.deepEqual(later.run(`insert into seats (name) values ('b') returning id`), [{ id: 3 }]);
});

test('a statement that would take more numbers when it runs again loses', async (context) => {
	const tables = 'create sequence numbers; create table seats as select 1 as id';
	const { begin } = await open(context, tables);
	const [loser, winner] = [begin(), begin()];
	loser.run(`select count(nextval('numbers')) > 0 from seats`);
	winner.run(`insert into seats values (nextval('numbers'))`);
	winner.commit();
	assert.equal(loser.transaction.enter(), false);
});

test('cursors, local settings and roles survive other transactions, which do not see them', async (context) => {
	const tables = 'create role clerk; create table notes (id serial); grant all on notes to clerk';
	const { begin, rows } = await open(context, tables);
	const [reader, writer] = [begin('read'), begin()];
	reader.run('declare pages cursor for select generate_series(1, 3) as n');
	writer.run('set local role clerk');
	assert.deepEqual(reader.run('fetch 1 from pages'), [{ n: 1 }]);
	assert.deepEqual(writer.run('insert into notes values (7) returning user'), [{ user: 'clerk' }]);
	assert.deepEqual(rows('select user, count(*) from notes'), [{ user: 'postgres', count: 0 }]);
	assert.deepEqual(reader.run('fetch 1 from pages'), [{ n: 2 }]);
	assert.throws(() => reader.run('delete from notes'), /read-only transaction/);
});

test('a prepared transaction keeps its locks through a crash, and nothing waits for them', async (context) => {
	const { engine, begin, rows } = await open(context, 'create table accounts as select 1 as n');
	let commits = 0;
	engine.onCommit(() => commits++);
	const prepared = begin();
	prepared.run('update accounts set n = 2');
	prepared.commit('transfer');
	engine.crash();
	for (const timeout of ['0', '0', `'1s'`, `'1s'`, `'1s'`]) {
		const blocked = begin();
		blocked.run(`set local statement_timeout = ${timeout}`);
		assert.throws(() => blocked.run('update accounts set n = 3'), lockedOut);
		blocked.transaction.leave();
	}
	assert.deepEqual([rows('select n from accounts'), commits], [[{ n: 1 }], 0]);
	engine.decide('transfer', 'commit');
	assert.deepEqual([rows('select n from accounts'), commits], [[{ n: 2 }], 1]);
});

test('only a transaction with an advisory lock makes others wait', async (context) => {
	const { begin } = await open(context, '');
	const [locking, plain] = [begin(), begin()];
	locking.run('select pg_advisory_lock(1)');
	locking.commit();
	plain.run('select 1');
	assert.deepEqual([locking.transaction.holdsLock, plain.transaction.holdsLock], [true, false]);
});

test('a statement that only reads or changes rows is one request, and an insert two', async (context) => {
	const { begin, server } = await open(context, 'create table notes (id serial, body text)');
	const first = begin();
	first.run('insert into notes default values');
	first.commit();
	const execute = context.mock.method(server, 'execute');
	const { run } = begin();
	const requestsFor = (text: string): number => {
		execute.mock.resetCalls();
		run(text);
		return execute.mock.callCount();
	};
	const statements = [
		'select * from notes',
		`update notes set body = 'new'`,
		'insert into notes default values',
		'delete from notes',
	];
	assert.deepEqual(statements.map(requestsFor), [1, 1, 2, 1]);
});

/** Ways to evaluate an expression that the statement does not show. */
const hiddenCode: Record<string, (expression: string) => readonly [string, string]> = {
	'a function': (expression) => [
		`create function "Übernehmen"() returns bigint language sql as $$ select ${expression} $$`,
		'select "Übernehmen"() as n',
	],
	'a view': (expression) => [`create view next as select ${expression} as n`, 'select * from next'],
	'a trigger': (expression) => [
		`create function stamp() returns trigger language plpgsql as $$ begin new.n = ${expression}; return new; end $$;
		create trigger stamp before update on slots for each row execute function stamp()`,
		'update slots set n = 0 returning n',
	],
	'a rule': (expression) => [
		`create rule stamp as on update to slots do instead update copies set n = ${expression} returning n`,
		'update slots set n = 0 returning n',
	],
	'an operator': (expression) => [
		`create function hidden(int) returns bigint language sql as $$ select ${expression} $$;
		create operator !! (rightarg = int, function = hidden)`,
		'select !! 1 as n',
	],
	'the default of a column': (expression) => [
		`alter table slots alter n set default ${expression}`,
		'update slots set n = DEFAULT returning n',
	],
	'the default of a domain': (expression) => [
		`create domain stamp as bigint default ${expression}; create table stamps (n stamp)`,
		'insert into stamps default values returning n',
	],
	'a check constraint': (expression) => [
		`alter table slots add check (${expression} = n) not valid`,
		'update slots set n = 1 returning n',
	],
};
const slots = `
	create sequence numbers;
	create table slots (n bigint default nextval('numbers'));
	insert into slots values (0);
	create table copies as select * from slots`;

for (const [name, hide] of Object.entries(hiddenCode)) {
	test(`a number that ${name} has taken is repeated`, async (context) => {
		const [definition, statement] = hide(`nextval('numbers')`);
		const { begin, rows } = await open(context, `${slots}; ${definition}`);
		const taking = begin();
		assert.deepEqual(taking.run(statement), [{ n: 1 }]);
		rows('select 1');
		assert.equal(taking.transaction.enter(), true);
	});

	test(`a lock that ${name} has taken is noticed, also if a transaction has created it`, async (context) => {
		const [definition, statement] = hide('pg_try_advisory_xact_lock(1)::int::bigint');
		const { begin } = await open(context, slots);
		const [defining, locking] = [begin(), begin()];
		defining.run(`do $outer$ begin ${definition}; end $outer$`);
		defining.commit();
		locking.run(statement);
		assert.equal(locking.transaction.holdsLock, true);
	});
}

test('a number that a deletion has given to a referencing row is repeated', async (context) => {
	const { begin, rows } = await open(
		context,
		`${slots};
		create table owners as select generate_series(0, 9)::bigint as n;
		alter table owners add primary key (n);
		alter table slots add foreign key (n) references owners on delete set default`,
	);
	const deleting = begin();
	deleting.run('delete from owners where n = 0');
	assert.deepEqual(deleting.run('select n from slots'), [{ n: 1 }]);
	rows('select 1');
	assert.equal(deleting.transaction.enter(), true);
});

test('numbers that a deferred trigger has taken do not count for the next statement', async (context) => {
	const { begin, rows } = await open(
		context,
		`${slots};
		create function take() returns trigger language plpgsql as $$ begin perform nextval('numbers'); return null; end $$;
		create constraint trigger take after update on copies initially deferred for each row execute function take()`,
	);
	const [first, second] = [begin(), begin()];
	first.run('update copies set n = 1');
	first.commit();
	assert.deepEqual(second.run('insert into slots default values returning n'), [{ n: 2 }]);
	rows('select 1');
	assert.equal(second.transaction.enter(), true);
});

test('statements that sleep, ask for input or crash the server end at once', async (context) => {
	const { begin, rows } = await open(
		context,
		`create table notes (id int);
		create function deeper() returns int language plpgsql as 'begin return deeper() + 1; end'`,
	);
	begin().run('select pg_sleep(600)');
	assert.throws(() => begin().script('copy notes from stdin'), /has no input/);
	assert.throws(() => begin().script('select deeper()'), /PGlite crashed .* in: select deeper/);
	assert.throws(() => rows('select id from notes'), /PGlite crashed/);
});

test('a server is not lent again after it has linked a library', async (context) => {
	const { begin, server } = await open(context, '');
	begin().script(`load 'pgoutput'`);
	assert.equal(server.reset(), false);
});

const accounts = `
	create table kunden (id int primary key, mandant text default current_setting('app.mandant', true));
	create table konten (inhaber int references kunden on delete cascade, stand int, am timestamptz);
	create view reiche as select id from kunden join konten on id = inhaber where stand > 9`;

test('PostgreSQL says which tables a statement reads and writes', async (context) => {
	const { engine } = await open(context, accounts);
	const usesOf = (text: string) => engine.usesOf({ strings: text.split('?'), values: [] });
	const namesOf = (text: string) =>
		[usesOf(text)?.read, usesOf(text)?.written].map((tables) =>
			tables?.map(({ name }) => name).toSorted(),
		);
	assert.deepEqual(namesOf('select * from reiche where id = ?'), [['konten', 'kunden'], []]);
	assert.deepEqual(namesOf('select extract(year from am) from konten'), [['konten'], []]);
	assert.deepEqual(namesOf('update konten set stand = (select max(id) from reiche)'), [
		['konten', 'kunden'],
		['konten'],
	]);
	assert.deepEqual(usesOf('select from kunden, konten')?.read, [
		{
			name: 'kunden',
			columns: ['id', 'mandant'],
			primaryKey: ['id'],
			keys: ['id'],
			hasDefaultOfSession: true,
		},
		{
			name: 'konten',
			columns: ['inhaber', 'stand', 'am'],
			primaryKey: [],
			keys: ['inhaber'],
			hasDefaultOfSession: false,
		},
	]);
});

test('a question about a statement leaves the open transaction as it is', async (context) => {
	const { engine, begin, rows } = await open(context, things);
	const { run, commit } = begin();
	const locks = `select count(*)::int as n from pg_locks where relation = 'things'::regclass`;
	assert.deepEqual(run(locks), [{ n: 0 }]);
	for (const text of [addThing, `select 1; ${addThing}`, 'select nothing from things', 'nonsense'])
		assert.notEqual(engine.usesOf(statementOf(text)), undefined);
	assert.deepEqual(run(locks), [{ n: 0 }]);
	run(addThing);
	commit();
	assert.deepEqual(rows('select id from things'), [{ id: 1 }]);
});
