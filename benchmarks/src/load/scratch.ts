import { mkdtempSync, rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Subject } from '../harness/subject.ts';

/** The place where a subject keeps its data. */
export interface Scratch {
	/** An empty directory. */
	readonly directory: string;
	/** An empty database on the shared PostgreSQL server, if the subject wants one. */
	readonly databaseUrl?: string;
}

/**
 * Starts a subject that works in this process. Its measurements include the processes that it starts, and those that
 * serve its database.
 */
export async function startWithScratch<Result>(
	onPostgres: boolean,
	start: (scratch: Scratch) => Promise<Subject<Result>>,
): Promise<Subject<Result>> {
	await using opened = new AsyncDisposableStack();
	const { scratch, database } = await openScratch(opened, onPostgres);
	const subject = await start(scratch);
	opened.defer(() => subject.close?.());
	const close = opened.move();
	return {
		...subject,
		processes: () => {
			const { roots = [], without = [] } = database?.processes() ?? {};
			return { roots: [process.pid, ...roots], without };
		},
		close: () => close.disposeAsync(),
	};
}

/** Makes a place that lasts as long as `opened`. */
export async function openScratch(opened: AsyncDisposableStack, onPostgres: boolean) {
	const directory = await mkdtemp(join(tmpdir(), 'flotilla-bench-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const database = onPostgres
		? await (await import('../checkout/postgres-server.ts')).newDatabase(opened)
		: undefined;
	return { scratch: { directory, ...(database && { databaseUrl: database.url }) }, database };
}

/** Makes an empty directory that lasts as long as this process. */
export function processDirectory(): string {
	const directory = mkdtempSync(join(tmpdir(), 'flotilla-bench-'));
	process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
	return directory;
}
