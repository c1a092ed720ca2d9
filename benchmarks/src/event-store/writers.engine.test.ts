import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noPostgres } from '../load/missing.ts';
import { onPostgres } from './systems.ts';
import { raceWriters } from './writers.ts';

test('a reader skips no event of 16 writers on PostgreSQL', {
	skip: noPostgres() ?? false,
}, async () => {
	const counts = await raceWriters(onPostgres, (appends) => appends < 600);
	assert.deepEqual(counts, { acknowledged: 6_000, stored: 6_000, skipped: 0, repeated: 0 });
});
