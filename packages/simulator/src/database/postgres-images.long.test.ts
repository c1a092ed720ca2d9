import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { borrowPostgres } from '@flotilla/pglite/simulation';
import { Chance } from '../kernel/chance.ts';
import type { Access } from './database-engine.ts';
import { PostgresEngine } from './postgres-engine.ts';

const statementOf = (text: string) => ({ strings: [text], values: [] });

const SCHEMA = `
	set search_path = public;
	create schema audit;
	create type mood as enum ('glad', 'sad');
	create table owners (id serial primary key, mood mood not null default 'glad', token uuid default gen_random_uuid());
	create table pets (
		id bigint generated always as identity primary key,
		owner_id int not null references owners on delete cascade,
		legs int not null, paws int generated always as (legs * 2) stored);
	create table audit.trail (what text, at timestamptz default now());
	create function note() returns trigger language plpgsql as $$ begin
		insert into audit.trail (what) values (tg_op); return null;
	end $$;
	create trigger noted after insert or update or delete on pets for each row execute function note()`;

const DUMP = `
	select (select json_agg(t) from owners t) as owners, (select json_agg(t) from pets t) as pets,
		(select json_agg(t) from audit.trail t) as trail, (select json_agg(t) from pg_sequences t) as sequences,
		enum_range(null::mood)::text as moods, to_regclass('later')::text as later,
		(select json_agg(gid) from pg_prepared_xacts) as prepared`;

const ADD = `
	with owner as (insert into owners default values returning id)
	insert into pets (owner_id, legs) select id, 4 from owner returning id`;

async function open(context: TestContext) {
	const loan = await borrowPostgres('shop', ['uuid-ossp']);
	context.after(() => loan[Symbol.dispose]());
	const engine = new PostgresEngine(
		{ server: loan.server, declarations: new Map([['shop', { dialect: 'postgres' }]]) },
		{ service: 'shop', random: new Chance(1).stream('database'), wallMs: () => Date.UTC(2030, 0) },
	);
	const begin = (access: Access = 'write') => {
		const transaction = engine.begin(access, 'serializable');
		transaction.enter();
		return transaction;
	};
	const migrate = (script: string): void => {
		const transaction = begin('exclusive');
		transaction.script(script);
		transaction.commit(undefined);
	};
	const write = (text: string, preparedAs?: string) => {
		const transaction = begin();
		const { rows } = transaction.execute(statementOf(text)).result;
		transaction.commit(preparedAs);
		return rows;
	};
	migrate(SCHEMA);
	return { engine, begin, migrate, write, dump: () => engine.rows(statementOf(DUMP)) };
}

test('each saved state returns with its rows, their order, its sequences and its schema', async (context) => {
	const { engine, migrate, write, dump } = await open(context);
	const changes = [
		() => write(ADD),
		() => write(ADD),
		() => write("update owners set mood = 'sad' where id = 1"),
		() => write('insert into pets (owner_id, legs) select 2, n from generate_series(1, 20000) n'),
		() =>
			migrate("set search_path = public; create table later (); alter type mood add value 'calm'"),
		() => write('delete from owners where id = 2'),
		() => migrate('truncate audit.trail'),
		() => write(ADD, 'pending'),
	];
	const states = changes.map((change) => {
		change();
		return { restore: engine.save(), content: dump() };
	});
	for (const index of [0, 7, 3, 3, 1, 6, 2, 5, 4, 7]) {
		states[index]?.restore();
		assert.deepEqual(dump(), states[index]?.content);
		write(ADD);
	}
	engine.decide('pending', 'commit');
	states[1]?.restore();
	assert.deepEqual(write(ADD), [{ id: 3 }]);
	const branch = { restore: engine.save(), content: dump() };
	states[5]?.restore();
	branch.restore();
	assert.deepEqual(dump(), branch.content);
});

test('a state has no open transaction, which continues after it is saved', async (context) => {
	const { engine, begin, dump } = await open(context);
	const transaction = begin();
	transaction.execute(statementOf(ADD));
	const restore = engine.save();
	assert.ok(transaction.enter());
	transaction.commit(undefined);
	assert.notEqual(dump()[0]?.pets, null);
	restore();
	assert.equal(dump()[0]?.pets, null);
});

test('an extension works in a state from before its first use', async (context) => {
	const { engine, migrate, write } = await open(context);
	const before = engine.save();
	const use = () => {
		migrate('create extension "uuid-ossp" schema public');
		return write('select public.uuid_nil()::text as id');
	};
	const expected = use();
	const after = engine.save();
	before();
	assert.deepEqual(use(), expected);
	after();
	assert.deepEqual(write('select public.uuid_nil()::text as id'), expected);
});

test('the states of a history share the memory that has not changed', async (context) => {
	const { engine, write } = await open(context);
	const states = [engine.save()];
	const { arrayBuffers } = process.memoryUsage();
	while (states.length <= 200) {
		write(ADD);
		states.push(engine.save());
	}
	// A whole copy has 30 MB. Each state here also leaves 1 MB of garbage.
	assert.ok(process.memoryUsage().arrayBuffers - arrayBuffers < 200 * 1_500_000);
});
