import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { globSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { postgres } from '@flotilla/postgres';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import { runAsAdministrator } from '../../../packages/engines/postgres/src/testing-server.ts';
import { bakery, Mails } from './bakery.ts';

export type Engine = 'sqlite' | 'postgres';

/** The content of an archive: the bakery on an engine, or the shop on SQLite. */
export type Kind = Engine | 'shop';

/** The files of an archive: a data directory, the time of its last write and, for PostgreSQL, a dump. */
export const files = { data: 'data', time: 'frozen-at.txt', dump: 'dump.sql' } as const;

const here = fileURLToPath(new URL('.', import.meta.url));

export const archiveOf = (version: string, kind: Kind): string =>
	join(here, `${version}-${kind}.tar.gz`);

export function frozenVersions(kind: Kind): string[] {
	const end = `-${kind}.tar.gz`;
	return globSync(`*${end}`, { cwd: here }).map((name) => name.slice(0, -end.length));
}

/** An empty directory and, for PostgreSQL, an empty database. */
export interface Place {
	readonly directory: string;
	readonly url: string | undefined;
}

export async function newPlace(opened: AsyncDisposableStack, kind: Kind): Promise<Place> {
	const { path: directory } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'flotilla-frozen-')));
	if (kind !== 'postgres') return { directory, url: undefined };
	const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
	const database = `frozen_${randomUUID().slice(0, 8)}`;
	await runAsAdministrator(server, `create database ${database}`);
	opened.defer(async () => {
		await runAsAdministrator(server, `drop database ${database} with (force)`);
	});
	return { directory, url: Object.assign(new URL(server), { pathname: database }).href };
}

export function runIn({ directory }: Place, command: string, ...args: readonly string[]): void {
	execFileSync(command, args, { cwd: directory });
}

export function start({ directory, url }: Place, rejects?: string): Promise<Fleet> {
	const options: RunOptions = { dataDir: join(directory, files.data), logLevel: 'error' };
	const app = bakery(rejects === undefined ? {} : { rejects });
	return run(app, url ? { ...options, databases: postgres({ url, layout: 'schema' }) } : options);
}

/** Returns the mails when there are at least so many, or all that have come within 30 seconds. */
export async function mailsOf(fleet: Fleet, count: number): Promise<readonly string[]> {
	const timeout = AbortSignal.timeout(30_000);
	for (;;) {
		const mails = await fleet.client(Mails).list();
		if (mails.length >= count || timeout.aborted) return mails;
		await sleep(20);
	}
}
