import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SqlShape, shapeOf } from './sql-shape.ts';

const cases: readonly (readonly [string, Partial<SqlShape>])[] = [
	[
		'select * from a, b x join c on true for update',
		{ verb: 'select', tables: ['a', 'b', 'c'], target: undefined },
	],
	["select 'update t' from a -- delete from b", { verb: 'select', tables: ['a'] }],
	[
		'update "public"."Stock" set n = n - $1, "at" = $2 where id = $3 returning *',
		{ target: 'stock', assigned: ['n', 'at'], incremented: ['n'], condition: ' where id = ?' },
	],
	[
		'insert into t values (?) on conflict (id) do update set n = excluded.n, m = t.m + 1',
		{ verb: 'insert', target: 't', assigned: ['n', 'm'], incremented: ['m'] },
	],
	[
		'with old as (select id from a) delete from b where id in (select id from old)',
		{ verb: 'delete', target: 'b' },
	],
	['update t set likes = (select count(*) from likes where id = ?)', { incremented: [] }],
	['update sales_v2_g7_days set n = 1', { target: 'sales_days' }],
	['select * from "only in read(): sales.days"', { tables: ['sales_days'] }],
	["insert /* it's from a */ into b values ('/*')", { target: 'b', tables: ['b'] }],
	['select n from a,b x , c', { tables: ['a', 'b', 'c'] }],
	['REPLACE INTO t values (1)', { verb: 'insert', target: 't' }],
	[
		'update "Überweisungen" set n = (select 1 from größen)',
		{ tables: ['überweisungen', 'größen'] },
	],
	[
		"update konten set stand = (select sum(betrag) from posten where konto = $1), zustand = 'zu' where id = $1",
		{ tables: ['konten', 'posten'], assigned: ['stand', 'zustand'], condition: ' where id = ?' },
	],
	['update t set größe = größe + 1', { assigned: ['größe'], incremented: ['größe'] }],
	['update t set (a, b) = ($1, b - $2)', { assigned: ['a', 'b'], incremented: ['b'] }],
	['select extract(year from created_at) from t', { tables: ['t'] }],
	[
		'update t set a = b is distinct from c, d = 1 from u where u.id = t.id',
		{ assigned: ['a', 'd'], tables: ['t', 'u'] },
	],
	[
		'with gone as (delete from a returning id) select count(*) from gone',
		{ verb: 'delete', tables: ['a'] },
	],
	['UPDATE `main`.`T` SET `n` = (`main`.`T`.`n` + ?)', { target: 't', incremented: ['n'] }],
	['delete from my_flotilla_boats', { isPlatform: false }],
	['delete from flotilla_jobs', { isPlatform: true }],
];

for (const [text, expected] of cases) {
	test(text, () => {
		const shape = shapeOf([text]);
		const keys = Object.keys(expected) as (keyof SqlShape)[];
		assert.deepEqual(Object.fromEntries(keys.map((key) => [key, shape[key]])), expected);
	});
}
