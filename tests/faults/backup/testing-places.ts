import { randomBytes } from 'node:crypto';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import type { App } from 'flotilla';
import type { Databases } from 'flotilla/engine';
import { migrateApp, openAppDatabases } from 'flotilla/internal/run';
import { replicated } from 'flotilla/replication';
import { type Fleet, run } from 'flotilla/run';
import pg from 'pg';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';

export const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
export const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

export interface Place {
	readonly dataDir: string;
	readonly databases?: Databases;
	readonly logLevel: 'error';
}

/** The members a, b and c, in subdirectories of a data directory. */
export async function groupIn(dataDir: string, protocol: 'raft' | 'paxos' = 'raft') {
	const members = await freeAddresses(['a', 'b', 'c']);
	const transport = { token: 'the token of this test' };
	const start = (app: App, member: string): Promise<Fleet> =>
		run(app, {
			dataDir: join(dataDir, member),
			appDir: dataDir,
			logLevel: 'error',
			transport,
			limits: { drainMs: 1_000 },
			databases: replicated({ member, members, protocol }),
		});
	return {
		location: { dataDir, memberDirs: Object.keys(members).map((name) => join(dataDir, name)) },
		list: Object.entries(members)
			.map((entry) => entry.join('='))
			.join(),
		start,
		async startAll(app: App) {
			const [a, b, c] = await Promise.all([start(app, 'a'), start(app, 'b'), start(app, 'c')]);
			const close = async () => void (await Promise.all([a.close(), b.close(), c.close()]));
			return { a, b, c, close, [Symbol.asyncDispose]: close };
		},
	};
}

/** Hands out empty locations for data, and removes them at the end. */
export function openPlaces() {
	const opened = new AsyncDisposableStack();
	const { path } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'backup-')));
	const name = `test_${randomBytes(4).toString('hex')}`;
	let count = 0;
	const newPath = (): string => join(path, `${count++}`);
	return Object.assign(opened, {
		newPath,
		embedded: (): Place => ({ dataDir: newPath(), logLevel: 'error' }),
		/** Each has its own database, in which no other test has a service of the same name. */
		async onServer(layout: 'schema' | 'database' | 'default' = 'schema'): Promise<Required<Place>> {
			const prefix = `${name}_${count}_`;
			const dataDir = newPath();
			opened.defer(() => dropDatabases(prefix));
			if (layout === 'database')
				return { dataDir, logLevel: 'error', databases: postgres({ url, prefix, layout }) };
			await administer(`create database ${prefix}`);
			return {
				dataDir,
				logLevel: 'error',
				databases: postgres({
					url: new URL(`/${prefix}`, url).href,
					// `FLOTILLA_DATABASE` always adds a prefix.
					...(layout === 'schema' ? { layout } : { prefix }),
				}),
			};
		},
	});
}

export async function dropDatabases(prefix: string): Promise<void> {
	for (const { datname } of await administer(
		`select datname from pg_database where starts_with(datname, '${prefix}')`,
	)) {
		await administer(`drop database "${datname}" with (force)`);
	}
}

export async function administer(statement: string) {
	const client = new pg.Client(url);
	await client.connect();
	return (await client.query(statement).finally(() => client.end())).rows;
}

/** Runs a script, and returns the rows of a query after it, in the database of the first service. */
export async function inDatabase(things: App, place: Place, script: string, query = 'select 1') {
	await migrateApp(things, place);
	await using opened = await openAppDatabases(things, place);
	return await opened.plans[0]?.database.exclusive(async (session) => {
		await session.script(script);
		return (await session.query({ strings: [query], values: [] })).rows.map(Object.values);
	});
}

/** Repeats a check until it passes. Gives up after a minute with its error, so that a failing test stops its servers. */
export async function eventually(check: () => Promise<unknown>): Promise<void> {
	for (const late = AbortSignal.timeout(60_000); ; await setTimeout(50)) {
		try {
			await check();
			return;
		} catch (error) {
			if (late.aborted) throw error;
		}
	}
}
