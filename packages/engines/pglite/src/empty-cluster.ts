import { randomUUID } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PGlite } from '@electric-sql/pglite';

/**
 * Creates an empty cluster, completely or not at all. initdb takes seconds, so it runs once for each installation, and
 * `node_modules/.cache` keeps its result.
 */
export async function createCluster(path: string): Promise<void> {
	const template = templatePath();
	try {
		if (!existsSync(template)) await atomically(template, initdb);
	} catch {
		// The installation may be read-only.
		return atomically(path, initdb);
	}
	await atomically(path, async (draft) => cpSync(template, draft, { recursive: true }));
}

function templatePath(): string {
	const installed = new URL('../', import.meta.resolve('@electric-sql/pglite'));
	const { version } = JSON.parse(readFileSync(new URL('package.json', installed), 'utf8'));
	return fileURLToPath(new URL(`../../.cache/flotilla-pglite/${version}`, installed));
}

async function initdb(dataDir: string): Promise<void> {
	// The first segment of the write-ahead log would be almost half of each copy.
	const pglite = await PGlite.create({ dataDir, initDbStartParams: ['--wal-segsize=1'] });
	await pglite.close();
}

/** Another process may create the same directory at the same time. */
async function atomically(path: string, fill: (draft: string) => Promise<void>): Promise<void> {
	const draft = `${path}-${randomUUID()}`;
	mkdirSync(dirname(path), { recursive: true });
	mkdirSync(draft, { mode: 0o700 });
	try {
		await fill(draft);
		if (!existsSync(path)) renameSync(draft, path);
	} finally {
		rmSync(draft, { recursive: true, force: true });
	}
}
