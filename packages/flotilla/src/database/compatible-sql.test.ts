import assert from 'node:assert/strict';
import { test } from 'node:test';
import { incompatibleStatement } from './compatible-sql.ts';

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
];

for (const sql of additions) {
	test(`running versions can live with: ${sql}`, () => {
		assert.equal(incompatibleStatement(sql), undefined);
	});
}

for (const sql of others) {
	test(`running versions may not bear: ${sql}`, () => {
		assert.notEqual(incompatibleStatement(sql), undefined);
	});
}
