import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { emptyDatabase, noPostgres } from './empty-database.ts';
import { librarySuite } from './library-suite.ts';
import { noPeers, peers } from './peer-packages.ts';
import { runBookshop } from './running-bookshop.ts';
import type { Library } from './shelf.ts';

async function libraryOf(name: string): Promise<Library> {
	await import(new URL('drizzle-hooks.mjs', peers).href);
	return (await import(new URL(name, peers).href)).library;
}

describe('Drizzle 1.0', { skip: noPeers }, () => {
	test('on SQLite', async (t) => {
		const library = await libraryOf('drizzle-sqlite-shelf.ts');
		await using shop = await runBookshop(library);
		await librarySuite(t, shop, library);
	});

	test('on PostgreSQL', { skip: noPostgres }, async (t) => {
		const library = await libraryOf('drizzle-shelf.ts');
		await using database = await emptyDatabase();
		await using shop = await runBookshop(library, database.url);
		await librarySuite(t, shop, library);
	});

	test('its clients have their types', () => {
		const tsc = fileURLToPath(new URL('../../../node_modules/.bin/tsc', import.meta.url));
		const { status, stdout } = spawnSync(tsc, ['-p', '.'], { cwd: peers, encoding: 'utf8' });
		assert.equal(status, 0, stdout);
	});
});
