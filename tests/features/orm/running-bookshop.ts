import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { postgres } from '@flotilla/postgres';
import type { Client, Reader } from 'flotilla';
import { type Fleet, run } from 'flotilla/run';
import { Bookshop, bookshop, type Steps } from './bookshop.ts';
import type { Library } from './shelf.ts';

type Step = Steps['run'][number];

export interface RunningBookshop extends AsyncDisposable {
	readonly fleet: Fleet;
	readonly client: Client<typeof Bookshop>;
	/** Runs a function in the transaction of a command, and returns the result of its last run. */
	tx<T>(work: (...args: Parameters<Step>) => PromiseLike<T> | T): Promise<T>;
	/** Runs a function in a query whose projection has all events so far. */
	read<T>(work: (t: Reader) => PromiseLike<T>): Promise<T>;
}

/** @param url An empty database of PostgreSQL. Default: SQLite. */
export async function runBookshop(library: Library, url?: string): Promise<RunningBookshop> {
	await using opened = new AsyncDisposableStack();
	const directory = opened.use(await mkdtempDisposable(join(tmpdir(), 'bookshop-')));
	const steps: Steps = { run: [], look: [] };
	const fleet = await run(bookshop(library, url === undefined ? 'sqlite' : 'postgres', steps), {
		dataDir: directory.path,
		logLevel: 'error',
		...(url !== undefined && { databases: postgres({ url, layout: 'schema' }) }),
	});
	const client = opened.use(fleet).client(Bookshop);
	const owned = opened.move();
	return {
		fleet,
		client,
		async tx(work) {
			let result: unknown;
			const count = steps.run.push(async (t, declined) => {
				result = await work(t, declined);
			});
			await client.run({ step: count - 1 });
			return result as never;
		},
		async read(work) {
			let result: unknown;
			const count = steps.look.push(async (t) => {
				result = await work(t);
			});
			await client.look({ step: count - 1, after: 'bookshop:latest' });
			return result as never;
		},
		[Symbol.asyncDispose]: () => owned.disposeAsync(),
	};
}

/** Repeats a read until it has the wanted result. */
export async function until(isDone: () => Promise<boolean>): Promise<void> {
	const timeout = AbortSignal.timeout(30_000);
	while (!(await isDone())) {
		timeout.throwIfAborted();
		await new Promise(setImmediate);
	}
}
