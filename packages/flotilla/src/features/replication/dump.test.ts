import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openSqliteWriter } from '../../node/sqlite-connection.ts';
import { dump } from './dump.ts';

const values = {
	'texts with U+0000': `'a' || char(0) || i`,
	'texts that are not UTF-8': `cast(unhex(format('%x', 127 + i)) as text)`,
	'empty and other texts beside U+FFFD': `substr(format('%.99c', char(65533)), 1, i - 1)`,
	reals: 'iif(i = 1, 9e999, sin(i) * pow(10, 6 * i - 300))',
	'large integers': '-9223372036854775807 + (i - 2)',
	blobs: 'zeroblob(i - 1)',
};

for (const [kind, value] of Object.entries(values)) {
	test(`a dump keeps ${kind} exactly, in every kind of table`, (t) => {
		for (const form of [')', ') without rowid', ', _ROWID_ default 1)']) {
			const [source, copy] = [openSqliteWriter(':memory:'), openSqliteWriter(':memory:')];
			for (const one of [source, copy]) t.after(() => one.close());
			source.exec(`
				create table t (id primary key ${form};
				with recursive n (i) as (select 1 union all select i + 1 from n where i < 100)
				insert into t (id) select ${value} from n`);
			for (const sql of dump(source)) copy.exec(sql);
			const select = 'select quote(id), hex(id) from t order by id';
			assert.deepEqual(copy.prepare(select).all([]), source.prepare(select).all([]), form);
		}
	});
}

test('a dump has all rows at the edges of its pages, and reads no empty page', (t) => {
	const pagesByRows = { 0: 0, 1: 1, 255: 1, 256: 1, 257: 2, 512: 2 };
	for (const [rows, pages] of Object.entries(pagesByRows)) {
		const [source, copy] = [openSqliteWriter(':memory:'), openSqliteWriter(':memory:')];
		for (const one of [source, copy]) t.after(() => one.close());
		source.exec(`
			create table t (id primary key);
			with recursive n (i) as (select 1 union all select i + 1 from n where i < 512)
			insert into t select i from n limit ${rows}`);
		const prepare = t.mock.method(source, 'prepare');
		for (const sql of dump(source)) copy.exec(sql);
		assert.equal(copy.prepare('select * from t').all([]).length, Number(rows));
		const reads = prepare.mock.calls.filter((call) => call.arguments[0].includes('flotilla_row'));
		assert.equal(reads.length, pages, `${rows} rows`);
	}
});
