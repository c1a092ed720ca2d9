import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { threadId } from 'node:worker_threads';
import { PGlite } from '@electric-sql/pglite';

let cluster: Promise<Blob> | undefined;

/**
 * Returns the files of a new server as an archive. `initdb` takes seconds, so they stay in `node_modules/.cache` for
 * other threads and processes. If that is read-only, each thread makes its own.
 */
export function emptyCluster(): Promise<Blob> {
	cluster ??= load();
	return cluster;
}

async function load(): Promise<Blob> {
	const file = await cacheFile();
	const cached = await readFile(file).catch(() => undefined);
	if (cached !== undefined) return new Blob([cached], { type: 'application/gzip' });
	// A run copies each file that it changes, so the log has small ones.
	await using pglite = await PGlite.create({ initDbStartParams: ['--wal-segsize=1'] });
	const archive = await pglite.dumpDataDir('gzip');
	await store(file, archive).catch(() => {});
	return archive;
}

async function cacheFile(): Promise<URL> {
	const directory = new URL('..', import.meta.resolve('@electric-sql/pglite'));
	const { version } = JSON.parse(await readFile(new URL('package.json', directory), 'utf8'));
	return new URL(`../../.cache/flotilla/pglite-${version}.tar.gz`, directory);
}

/** Others never see a part of the file. */
async function store(file: URL, archive: Blob): Promise<void> {
	const partial = new URL(`${file}.${process.pid}-${threadId}`);
	await mkdir(new URL('.', file), { recursive: true });
	await writeFile(partial, await archive.bytes(), { flush: true });
	await rename(partial, file);
}
