import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quotientsOf } from './quotients.ts';

const statements: readonly (readonly [string, ...number[]])[] = [
	['select avg(n) v, sum(n) from t', 0],
	['select id, coalesce(avg(abs(coalesce(n, 0))), 0.0) as v from t', 1],
	['select (select avg(n) from t) as v, array[1, 2], STDDEV(n) from t', 0, 2],
	['select 100.0 * count(a) / count(*), price * 2 from t where a / 2 > 1', 0],
	['with m as (select avg(n) as v from t) select price as v from m, t'],
	['select price from (select avg(n) as price from t) as m order by a / b'],
	[`select '/', "avg" /* a / b */, price -- a / b\n from t`],
	['select a / b, t.*, a / b from t', 0],
	['select a / b from t union all select price from t'],
	['insert into t select a / b from u returning price, a / b', 1],
	['update t set n = a / b returning n'],
];

for (const [statement, ...positions] of statements) {
	test(`the quotients of \`${statement}\` are at [${positions}]`, () => {
		assert.deepEqual([...quotientsOf(statement)], positions);
	});
}
