import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

/** The table of leases is small. The other two are older than `transaction: false`. */
const EXCEPTIONS = ['flotilla_jobs_by_key', 'flotilla_leases_by_lock', 'flotilla_log_by_stream'];

const BLOCKING_BUILD = /create (?:unique )?index (?:if not exists )?(\w+)\s+on (\w+)/g;

test('a migration of the platform builds an index concurrently, unless it creates the table', () => {
	const blocking = globSync(join(import.meta.dirname, '../../{features,work}/**/*.ts'))
		.filter((path) => !path.endsWith('.test.ts'))
		.flatMap((path) => readFileSync(path, 'utf8').split('`'))
		.flatMap((script) =>
			[...script.matchAll(BLOCKING_BUILD)]
				.filter(([, , table]) => !script.includes(`create table ${table} `))
				.map(([, index]) => index),
		);
	assert.deepEqual(blocking.sort(), EXCEPTIONS);
});
