import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commonStatement } from '../recording/statements/common-form.ts';
import { shapeOf } from '../recording/statements/sql-shape.ts';
import { abridged } from './library-sql.ts';

function shown(text: string, values: readonly string[]): string {
	const statement = commonStatement({ strings: [text], values, isRaw: true });
	return abridged({ statement, shape: shapeOf([text]) });
}

const query = `SELECT "public"."Seat"."id" FROM "public"."Seat"
	WHERE ("public"."Seat"."row" = $1 AND 1=1) LIMIT $2 OFFSET $3`;

test('a query of Prisma shows its condition, and its numbers without quotes', () => {
	assert.equal(shown(query, ['12', '1', '0']), 'SELECT id FROM Seat WHERE (row = 12) LIMIT 1');
});

test('values, and a page that the app has asked for, stay as they are', () => {
	assert.equal(
		shown(query, ['007 AND 1=1', '1', '20']),
		'SELECT id FROM Seat WHERE (row = "007 AND 1=1") LIMIT 1 OFFSET 20',
	);
});
