import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bindingsOf } from './bindings.ts';

const statements = {
	'update t set a = ?, n = n + ? where id in (?, ?) and n >= ?':
		'assigned a, assigned, selecting id, selecting id, selecting',
	'UPDATE "public"."T" SET "state" = CAST(?::text AS "public"."State") WHERE ("public"."T"."userId" = ? AND 1=1)':
		'assigned state, selecting userId',
	'insert into "t" ("id", "a", "b") values (default, coalesce(?, 0), ?), (?, \'x, y\', ?)':
		'inserted a, inserted b, inserted id, inserted b',
	'insert into t (id) values (?) on conflict (id) do update set a = ? where t.a <> ?':
		'inserted id, assigned a, selecting',
	'update t set n = ? * ? where id not in (?)': 'assigned, assigned, selecting',
	'update t set (a, größe) = (?, ?), n = (select n from u where id = ?), b = ? where id = ?':
		'assigned a, assigned größe, assigned, assigned b, selecting id',
	'insert into t values (?, ?)': 'assigned, assigned',
};

for (const [text, expected] of Object.entries(statements)) {
	test(`the parameters of ${text}`, () => {
		const bindings = bindingsOf({ strings: text.split('?'), values: [] });
		assert.equal(
			bindings.map(({ role, column }) => `${role} ${column}`.trim()).join(', '),
			expected,
		);
	});
}
