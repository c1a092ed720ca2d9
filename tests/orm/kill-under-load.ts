import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { emptyDatabase } from './empty-database.ts';

export interface SellingOptions {
	readonly url: string;
	readonly dataDir: string;
	/** The URL of a module that exports `library`. */
	readonly module: string;
}

export const authorIds: readonly string[] = Array.from({ length: 16 }, (_, at) => `author${at}`);
export const salesOfEach = 10;
const sales = authorIds.length * salesOfEach;

/** Kills a process in the middle of its sales, and lets another one repeat them all. */
export async function killUnderLoad(module: string): Promise<void> {
	await using database = await emptyDatabase();
	await using directory = await mkdtempDisposable(join(tmpdir(), 'selling-'));
	const options = { url: database.url, dataDir: directory.path, module };
	const rowsOf = async (text: string) => (await database.outside.query(text)).rows;
	const acknowledged = await sell(options, sales / 2, async () => {});
	const stored = new Set((await rowsOf('select id from books')).map(({ id }) => id));
	assert.deepEqual(
		acknowledged.filter((id) => !stored.has(id)),
		[],
	);
	assert.ok(stored.size < sales, 'the process had finished before it was killed');
	await sell(options, sales, async () => {
		const isBehind = `select from authors, pg_sleep(0.01) where heard < ${salesOfEach}`;
		while ((await rowsOf(isBehind)).length > 0);
	});
	const counters = await rowsOf(`
		select sold, heard, (select count(*)::int from books where author_id = authors.id) as books from authors`);
	const each = { sold: salesOfEach, heard: salesOfEach, books: salesOfEach };
	assert.deepEqual(
		counters,
		authorIds.map(() => each),
	);
}

/** Runs a process until it has acknowledged so many sales, and `then` has ended. Returns the acknowledged books. */
async function sell(
	options: SellingOptions,
	count: number,
	then: () => Promise<void>,
): Promise<string[]> {
	const child = fork(new URL('./selling-process.ts', import.meta.url), [JSON.stringify(options)]);
	const exited = once(child, 'exit');
	const acknowledged: string[] = [];
	const enough = Promise.withResolvers<void>();
	child.on('message', (id: string) => acknowledged.push(id) === count && enough.resolve());
	try {
		await Promise.race([enough.promise.then(then), exited]);
	} finally {
		child.kill('SIGKILL');
	}
	assert.deepEqual(await exited, [null, 'SIGKILL']);
	return acknowledged;
}
