import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Table } from '../../database/table-uses.ts';
import type { RecordedStatement } from '../records.ts';
import { commonStatement } from './common-form.ts';
import { concernSameRows } from './identifiers.ts';
import { TableTraits } from './table-traits.ts';

/** Makes the statement of a query library, with a parameter for each `{value}`. */
function recorded(text: string, hasUniqueId = true): RecordedStatement {
	const strings = [text.replaceAll(/\{.*?\}/g, '?')];
	const values = text.match(/(?<=\{).*?(?=\})/g) ?? [];
	const statement = commonStatement({ strings, values, isRaw: true });
	const keys = ['id', 'site', 'door', 'seat', 'owner'];
	const primaryKey = hasUniqueId ? ['id'] : ['id', 'version'];
	const table = { name: 't', columns: ['seat', 'a'], primaryKey, keys } as unknown as Table;
	const traits = new TableTraits();
	traits.askDatabase = () => ({ read: [table], written: [] });
	const shape = traits.shapeOf({ service: 'a', database: 'a', machine: 'a' }, statement);
	return { statement, shape } as RecordedStatement;
}

const upsert = (conflict: string, key: string, label: string): string =>
	`insert into t (site, door, label) values ({main}, {${key}}, {${label}}) on conflict (${conflict}) do update set label = excluded.label`;

for (const conflict of ['door', ' door ', '"t"."door"', 'lower(door)', 'site, door']) {
	test(`upserts on (${conflict}) concern the same row only with the same key`, () => {
		for (const [key, other] of [
			['a', 'b'],
			['1', '2'],
		] as const) {
			const first = recorded(upsert(conflict, key, 'old'));
			assert.equal(concernSameRows(first, recorded(upsert(conflict, key, 'new'))), true);
			assert.equal(concernSameRows(first, recorded(upsert(conflict, other, 'old'))), false);
		}
	});
}

const pairs = [
	['update t set a = {x} where id = {ann}', 'update t set a = {ann} where id = {cy}', false],
	['select * from t where a = {x} or b = {x}', 'insert into t (a, b) values ({x}, {y})', true],
	['update t set a = {x} where zip = {10115}', 'update t set a = {y} where zip = {10115}', true],
	['update t set a = {x} where zip = {10115}', 'update t set a = {y} where id = {7}', false],
	['update t set a = {x} where seat = {3}', 'insert into t values ({3}, {y})', true],
	['update t set a = {x} where seat = {3}', 'insert into t (seat, n) values ({4}, {3})', false],
	['update t set v = {3} where id = {7} and v = {2}', 'update t set v = {9} where id = {7}', true],
	['update t set n = {1} where id = {7} and n >= {2}', 'delete from t where id = {7}', true],
	['delete from t where id = {a} and state = {new}', 'update t set n = {1} where id = {a}', true],
	['delete from t where id = {a} and "state" <> {x}', 'update t set n = {1} where id = {a}', true],
	['delete from t where id = {a} and owner = {x}', 'update t set n = {1} where id = {a}', true],
	['delete from t where id = {a} and owner = {x}', 'update t set n = {1} where id = {b}', false],
	[
		'delete from t where id = {a} and site = {x}',
		'delete from t where id = {a} and site = {y}',
		false,
	],
	['delete from t where state = {new}', 'update t set n = {1} where id = {a}', false],
	['delete from t where at < {2025-01-01}', 'insert into t (at) values ({2026-01-01})', false],
] as const;

for (const [narrower, other, expected] of pairs) {
	test(`${expected ? 'same' : 'other'} rows: ${narrower}; ${other}`, () => {
		assert.equal(concernSameRows(recorded(narrower), recorded(other)), expected);
	});
}

test('an id that is only a part of the key does not name a row', () => {
	const ofVersion = recorded('update t set n = {1} where id = {a} and version = {2}', false);
	const ofState = recorded("update t set n = {2} where id = {a} and state = 'published'", false);
	assert.equal(concernSameRows(ofVersion, ofState), false);
});
