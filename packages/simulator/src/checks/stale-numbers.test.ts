import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepsExtreme } from './stale-numbers.ts';

const statements = {
	'update t set n = 5 where n < 5': true,
	'update t set n = -5 where t.n >= -5': true,
	'update t set n = 5 where 5 > t.n': true,
	'update t set n = 15 where n <= 10': true,
	'UPDATE "t" SET "n" = 5 WHERE "t"."n" < 5': true,
	'insert into t values (5) on conflict do update set n = excluded.n where t.n < excluded.n': true,
	'update t set n = 7, spent = spent + 3 where n >= 3': false,
	'update t set n = 7 where 3 <= n': false,
	'update t set n = 4 where n < 10': false,
	'update t set n = 4 where n < capacity': false,
	'update t set n = 4 where n is not null': false,
};

for (const [text, expected] of Object.entries(statements)) {
	test(`${expected ? 'an' : 'no'} extreme: ${text}`, () => {
		assert.equal(keepsExtreme({ strings: [text], values: [] }, 'n'), expected);
	});
}
