import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describe } from './describe.ts';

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
	['select percentile_cont(0.5) within group (order by n), avg(n) from t', 1],
	['select min(n) is distinct from max(n), round(avg(n), 2) from t', 1],
	['select $$net, in cents$$, n / 2, amount from t', 1],
	[`select E'\\', ', n / 2 /* /* , */ , */, amount from t`, 1],
	['select (t.*), a / b from t'],
	['select (select amount from t where a / 2 > 1), sum(amount) filter (where a / 2 > 1)'],
	['select case when a / 2 > 1 then amount end, max(amount) over (order by a / 2)'],
	['select coalesce(amount, a / b), price_of(a / b), case when b > 0 then a / b else 0 end', 2],
	['declare c no scroll cursor for select id, avg(n) from t', 1],
];

for (const [statement, ...positions] of statements) {
	test(`the quotients of \`${statement}\` are at [${positions}]`, () => {
		const description = describe(statement, 'postgres');
		assert.deepEqual(description.isUnderstood && [...description.quotients], positions);
	});
}
