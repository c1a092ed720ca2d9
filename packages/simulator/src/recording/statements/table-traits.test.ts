import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedSqlite } from '../../database/simulated-sqlite.ts';
import type { SqlShape } from './sql-shape.ts';
import { TableTraits } from './table-traits.ts';

const schema = `
	create table kunden (nummer integer primary key, name text unique, ort text);
	create table konten (inhaber integer references kunden on delete cascade, art text, stand bigint, zustand text, primary key (inhaber, art));
	create table "Größen" (größe bigint, alt text);
	alter table "Größen" drop column alt;
	alter table "Größen" add farbe text;
	create view reiche as select name from kunden join konten on nummer = inhaber where stand > 9`;

function open() {
	const sqlite = new SimulatedSqlite({ wallMs: () => 0, uint32: () => 0 });
	sqlite.connect().exec(schema);
	const traits = new TableTraits();
	traits.askDatabase = (_, { strings }) => sqlite.usesOf(strings.join('?'));
	const shapeOf = (text: string, name = 'a'): SqlShape =>
		traits.shapeOf(
			{ service: 'bank', database: 'bank', machine: 'one', run: { name } },
			{ strings: text.split('?'), values: [] },
		);
	return { shapeOf, sqlite, [Symbol.dispose]: () => sqlite.close() };
}

const cases: Readonly<Record<string, readonly string[]>> = {
	'select * from reiche': ['konten', 'kunden'],
	'select count(*) from konten, kunden': ['konten', 'kunden'],
	'with konten as (select 1) select * from konten, kunden': ['kunden'],
	'select 1 from kunden join (select art as ort from konten) using (ort)': ['konten', 'kunden'],
	'select größe from [Größen] where farbe is not distinct from ?': ['größen'],
	'insert or ignore into konten (inhaber) values (?)': ['konten'],
	'delete from kunden where nummer = ?': ['kunden'],
	'update konten set stand = (select max(größe) from Größen)': ['größen', 'konten'],
};

for (const [text, tables] of Object.entries(cases)) {
	test(`SQLite names the tables of: ${text}`, () => {
		using bank = open();
		assert.deepEqual(bank.shapeOf(text).tables.toSorted(), tables);
	});
}

test('a write includes what its foreign keys change, and a question changes nothing', () => {
	using bank = open();
	const before = bank.sqlite.serialize();
	const written = bank.sqlite.usesOf('delete from kunden')?.written.map(({ name }) => name);
	assert.deepEqual(written, ['kunden', 'konten']);
	for (const text of ['pragma query_only = on', 'select * from nirgends', 'nonsense'])
		assert.equal(bank.sqlite.usesOf(text), undefined);
	assert.deepEqual(bank.sqlite.serialize(), before);
});

test('the catalogue has the columns and the keys after all migrations', () => {
	using bank = open();
	const [sizes, accounts, clients] = ['Größen', 'konten', 'kunden'].map(
		(table) => bank.shapeOf(`select * from ${table}`).known[0],
	);
	assert.deepEqual(sizes?.columns, ['größe', 'farbe']);
	assert.deepEqual([accounts?.uniqueKey, clients?.uniqueKey], [undefined, 'nummer']);
	assert.deepEqual(clients?.declared.keys, ['nummer', 'name']);
});

test('a column is also a key if statements select by it, until one changes it', () => {
	using bank = open();
	const [clients] = bank.shapeOf('select * from kunden').known;
	assert.equal(clients?.isKey('ort'), false);
	bank.shapeOf('select * from kunden where ort = ?');
	assert.equal(clients?.isKey('ort'), true);
	bank.shapeOf('update kunden set ort = ?');
	assert.equal(clients?.isKey('ort'), false);
});

test('a table is a log if several handlers add to it, and none updates it', () => {
	using bank = open();
	const insert = 'insert into Größen values (?, ?)';
	assert.equal(bank.shapeOf(insert, 'a').known[0]?.isLog, false);
	assert.equal(bank.shapeOf(insert, 'b').known[0]?.isLog, true);
	assert.equal(bank.shapeOf('update Größen set farbe = ?').known[0]?.isLog, false);
});
