import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createdTables } from './created-tables.ts';

function after(...scripts: string[]): readonly string[] {
	return createdTables(scripts, 'postgres', 'public').map(
		({ schema = '', name, columns }) => `${schema}.${name}: ${[...columns].join(' ')}`,
	);
}

test('constraints, types and defaults are not taken for columns', () => {
	const script = `CREATE TABLE "public"."User" (
		"Id" numeric(10, 2) DEFAULT f(1, 2), Tags text[] DEFAULT ARRAY['a', 'b'], "check" text, -- no, column
		CONSTRAINT "pk" PRIMARY KEY ("Id", tags), unique (tags), check(tags > 0)) PARTITION BY RANGE (a, b);
		create table audit.log (at bigint); create table copy as select f(a, b) from t`;
	assert.deepEqual(after(script), ['.User: Id tags check', 'audit.log: at', '.copy: ']);
});

test('later migrations add, drop, rename and move', () => {
	const tables = after(
		'create table a (x text, y text); create table b (x text); create table c (x text); create table d (x text)',
		'alter table only a add column z text, drop column y, add constraint k unique (x), drop constraint j',
		'alter table a rename x to w; alter table a rename to "A"; alter table d set schema old',
		'drop table if exists b, public.c cascade; create table "e" ("x" text)',
	);
	assert.deepEqual(tables, ['.A: z w', 'old.d: x', '.e: x']);
});

test("SQLite's quotes are names", () => {
	const [table] = createdTables(["create table `a` ([it's] text, `b;` text)"], 'sqlite');
	assert.deepEqual([table?.name, ...(table?.columns ?? [])], ['a', "it's", 'b;']);
});
