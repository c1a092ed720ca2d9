import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { emptyDatabase } from './empty-database.ts';
import { runBookshop, until } from './running-bookshop.ts';
import { authorIds, salesOfEach, sellAll } from './selling.ts';

const sales = authorIds.length * salesOfEach;

/**
 * Kills a process in the middle of its sales, and then repeats them all.
 *
 * @param module The URL of a module that exports `library`.
 */
export async function killUnderLoad(module: string): Promise<void> {
	await using database = await emptyDatabase();
	const rowsOf = async (text: string) => (await database.outside.query(text)).rows;
	const acknowledged = await sellUntilKilled(database.url, module);
	const stored = new Set((await rowsOf('select id from books')).map(({ id }) => id));
	assert.deepEqual(
		acknowledged.filter((id) => !stored.has(id)),
		[],
	);
	assert.ok(acknowledged.length > 0);
	assert.ok(stored.size < sales, 'the process had finished before it was killed');

	await using shop = await runBookshop((await import(module)).library, database.url);
	await sellAll(shop.client);
	const behind = `select from authors, pg_sleep(0.1) where heard < ${salesOfEach} limit 1`;
	await until(async () => (await rowsOf(behind)).length === 0);
	const counters = await rowsOf(`
		select sold, heard, (select count(*)::int from books where author_id = authors.id) as books from authors`);
	const each = { sold: salesOfEach, heard: salesOfEach, books: salesOfEach };
	assert.deepEqual(
		counters,
		authorIds.map(() => each),
	);
}

/** Returns the acknowledged books. */
async function sellUntilKilled(url: string, module: string): Promise<string[]> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'selling-'));
	const env = { ...process.env, TMPDIR: directory.path };
	const child = fork(new URL('./selling-process.ts', import.meta.url), [url, module], { env });
	const acknowledged: string[] = [];
	child.on('message', (id: string) => acknowledged.push(id));
	assert.deepEqual(await once(child, 'close'), [null, 'SIGKILL']);
	return acknowledged;
}
