import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadExtensions } from './extensions.ts';

test('extensions are found by their names in `create extension`', async () => {
	assert.deepEqual(Object.keys(await loadExtensions(['plpgsql', 'uuid-ossp'])), ['uuid_ossp']);
	await assert.rejects(loadExtensions(['postgis']), {
		code: 'FLOTILLA_CONFIGURATION',
		message: /no extension 'postgis'/,
	});
});
