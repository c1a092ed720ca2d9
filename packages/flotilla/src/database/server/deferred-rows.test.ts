import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchKind } from '../../host/database.ts';
import { databaseLimits } from '../limits.ts';
import { sql } from '../statements/sql.ts';
import { DeferredRows } from './deferred-rows.ts';

const write = (rows: readonly unknown[]) => sql`insert ${rows.join()}`;
const kinds: Readonly<Record<string, BatchKind>> = {
	'at any time': { tables: ['flotilla_test'], write },
	last: { tables: ['flotilla_test'], write, insertLast: (rows) => [write(rows)] },
};

for (const [name, kind] of Object.entries(kinds)) {
	test(`large rows of a group that are inserted ${name} take several statements, in order`, () => {
		const deferred = new DeferredRows('postgres');
		const text = 'x'.repeat(databaseLimits.batchBytes / 2);
		for (const row of [1, 2, 3, 4, 5]) deferred.add({ kind, rows: [row] }, [text]);
		const written = deferred.beforeCommit().flatMap(({ statement }) => statement.values);
		assert.deepEqual(written, ['1,2', '3,4', '5']);
	});
}
