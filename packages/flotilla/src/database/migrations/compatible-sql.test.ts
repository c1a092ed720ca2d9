import assert from 'node:assert/strict';
import { test } from 'node:test';
import { incompatibleStatement } from './compatible-sql.ts';

const dialectOf = (sql: string) => (sql.includes('`') ? 'sqlite' : 'postgres');

const additions = [
	'create table notes (id text primary key)',
	'-- more\nCREATE TABLE IF NOT EXISTS notes (id text);\n\n',
	'create table "Notes" (id text)',
	'alter table notes add column author text',
	'alter table notes add author text',
	"alter table notes add column state text not null default 'drop table x;'",
	'alter table notes add column a bigint default (1 + 2), add column b text',
	'alter table notes add column topic text references topics (id) on delete set null',
	'create index notes_by_author on notes (author) where author is not null',
	'create view recent as select * from notes where id > 3',
	'create table lines (note text references notes (id) on delete cascade)',
	`create table tags (name text not null);
		create unique index tags_by_name on tags (name);
		alter table tags add column rank bigint not null;
		insert into tags (name, rank) values ('a', 1);
		create table uses (tag text references tags (name));`,
	// drizzle-kit
	`CREATE TYPE "public"."mood" AS ENUM('sad', 'happy');
		CREATE TABLE "authors" ("id" serial PRIMARY KEY NOT NULL, CONSTRAINT "a" UNIQUE("id"));
		CREATE TABLE "books" ("author_id" integer NOT NULL);
		ALTER TABLE "books" ADD CONSTRAINT "fk" FOREIGN KEY ("author_id") REFERENCES "public"."authors"("id") ON DELETE no action;
		CREATE UNIQUE INDEX "one" ON "books" USING btree ("author_id");`,
	'CREATE TABLE `tags` (`name` text); CREATE UNIQUE INDEX `one` ON `tags` (`name`);',
	// Prisma
	`CREATE SCHEMA IF NOT EXISTS "public";
		CREATE TABLE "Post" ("id" SERIAL NOT NULL, "userId" INTEGER);
		CREATE UNIQUE INDEX "Post_id_key" ON "Post"("id");
		ALTER TABLE "Post" ADD CONSTRAINT "fk" FOREIGN KEY ("userId") REFERENCES "User"("id") ON DELETE SET NULL ON UPDATE CASCADE;`,
	'ALTER TABLE "User" ADD COLUMN     "unique" TEXT,\nADD COLUMN     "at" TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP',
	`ALTER TYPE "Role" ADD VALUE 'GUEST'`,
];

const others = [
	'drop table notes',
	'alter table notes drop column author',
	'alter table notes add column c text, drop column b',
	'alter table notes rename to entries',
	'alter table notes rename column a to b',
	'alter table notes add column author text not null',
	'alter table notes add column author text not null default null',
	'alter table notes add column author text unique',
	'alter table notes add column size bigint check (size > 0)',
	'alter table notes add constraint one unique (author)',
	'alter table notes add unique (author)',
	'alter table notes add check (a > 0)',
	'alter table notes alter column author set not null',
	'alter table notes add column topic text references topics (id)',
	'create unique index notes_by_author on notes (author)',
	'create table lines (note text references notes (id))',
	'create table lines (note text references notes (id) on delete restrict)',
	'create table if not exists notes (id text); create unique index one on notes (id)',
	'create table part partition of notes for values in (1)',
	"insert into notes values ('a')",
	"update notes set author = ''",
	'delete from notes',
	'create trigger t after insert on notes begin select 1; end',
	'select 1',
	'alter table notes add column topic text not null references topics on delete set default',
	'/* /* /* */ */ */ drop table notes',
	'create table "Notes" (id text); create unique index one on "notes" (id)',
	'create table "A" (id text); alter table "B" add column size bigint not null',
	'create table notes (id text); create unique index one on "other"."notes" (id)',
	'alter table notes add column "default" text not null',
	'create or replace function f() returns int as $$ select 1 $$ language sql',
	`alter type mood rename value 'sad' to 'blue'`,
];

for (const sql of additions) {
	test(`running versions can live with: ${sql}`, () => {
		assert.equal(incompatibleStatement(sql, dialectOf(sql)), undefined);
	});
}

for (const sql of others) {
	test(`running versions may not bear: ${sql}`, () => {
		assert.notEqual(incompatibleStatement(sql, dialectOf(sql)), undefined);
	});
}
