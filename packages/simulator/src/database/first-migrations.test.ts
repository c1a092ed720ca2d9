import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { sql } from 'flotilla';
import { Chance } from '../kernel/chance.ts';
import { SqliteEngine } from './sqlite-engine.ts';

const skip = !('serialize' in DatabaseSync.prototype) && 'this release of Node has no images';
const record = sql`insert into done values (1)`;
const tables = sql`select name from sqlite_schema order by name`;

function engineOf(t: TestContext, seed = 1): SqliteEngine {
	const random = new Chance(seed).stream('test');
	const engine = new SqliteEngine({ service: 'test', random, wallMs: () => seed * 1_000 });
	t.after(() => engine.close());
	return engine;
}

/** Sends scripts as the platform does, and leaves their transaction open. */
function begin(engine: SqliteEngine, ...scripts: readonly string[]) {
	const transaction = engine.begin('exclusive');
	transaction.enter();
	for (const script of ['create table done (n)', ...scripts]) transaction.script(script);
	return transaction;
}

function migrated(engine: SqliteEngine, ...scripts: readonly string[]): SqliteEngine {
	const transaction = begin(engine, ...scripts);
	transaction.execute(record);
	transaction.commit(undefined);
	transaction.leave();
	return engine;
}

const namesIn = (engine: SqliteEngine) => engine.rows(tables).map(({ name }) => name);

test('further databases get the result of the same scripts without running them', { skip }, (t) => {
	const script = 'create table a (n); insert into a values (7)';
	const exec = t.mock.method(DatabaseSync.prototype, 'exec');
	for (const seed of [1, 2, 3]) {
		const engine = engineOf(t, seed);
		const seen: unknown[] = [];
		engine.onCommit(() =>
			seen.push(...engine.rows(sql`select a.n from a, done`).map(({ n }) => n)),
		);
		migrated(engine, script);
		assert.deepEqual(seen, [7]);
	}
	assert.equal(exec.mock.calls.filter((call) => call.arguments[0] === script).length, 1);
});

test('scripts that begin like a template have their own result', (t) => {
	for (const names of ['bc', 'b', 'bcd', 'ba', 'bc']) {
		const engine = migrated(engineOf(t), ...[...names].map((name) => `create table ${name} (n)`));
		assert.deepEqual(namesIn(engine), [...names, 'done'].sort());
	}
	assert.throws(() => begin(engineOf(t), 'create table b (n)', 'create table b (n)'), /exists/);
});

test('a query, a savepoint and a commit see the skipped scripts', (t) => {
	const script = 'create table e (n)';
	migrated(engineOf(t), script);
	assert.equal(begin(engineOf(t), script).execute(tables).result.rows.length, 2);
	for (const controls of [[], ['savepoint one', 'rollback to one']]) {
		const engine = engineOf(t);
		const transaction = begin(engine, script);
		for (const control of controls) transaction.savepoint(control);
		transaction.commit(undefined);
		assert.deepEqual(namesIn(engine), ['done', 'e']);
	}
});

test('a template is invisible before its commit, and gone after a rollback or a crash', (t) => {
	const engine = engineOf(t);
	for (const ending of ['rollback', 'crash', 'rollback']) {
		const transaction = begin(engine, 'create table f (n)');
		transaction.execute(record);
		assert.deepEqual(namesIn(engine), []);
		if (ending === 'rollback') transaction.leave();
		else {
			engine.crash();
			engine.restart();
		}
	}
	migrated(engine, 'create table f (n)');
	engine.crash();
	engine.restart();
	assert.equal(engine.rows(sql`select * from done`).length, 1);
});

for (const value of ['random() % 1000000', 'unixepoch()', 'current_timestamp']) {
	test(`a script that stores ${value} runs in each database`, (t) => {
		const script = `create table g (n default (${value})); insert into g default values`;
		const [one, other] = [1, 2].map((seed) => migrated(engineOf(t, seed), script));
		assert.notDeepEqual(one?.rows(sql`select n from g`), other?.rows(sql`select n from g`));
	});
}

test('a temporary table and a deferred violation outlast the scripts', (t) => {
	assert.deepEqual(migrated(engineOf(t), 'create temp table h (n)').rows(sql`select * from h`), []);
	const violating = `
		create table i (id primary key, parent references i deferrable initially deferred);
		insert into i values (1, 2)`;
	assert.throws(() => migrated(engineOf(t), violating), { code: 'FLOTILLA_DATABASE_CONSTRAINT' });
});

test('a full-text index has the rows that a script has inserted', (t) => {
	const script = "create virtual table j using fts5(body); insert into j values ('hello world')";
	assert.equal(migrated(engineOf(t), script).rows(sql`select * from j('hello')`).length, 1);
});
