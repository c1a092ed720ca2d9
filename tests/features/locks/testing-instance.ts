// An instance of a service whose one command runs the code of a test.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { postgres } from '@flotilla/postgres';
import { app, contract, type Environment, type Implementation, service } from 'flotilla';
import { type HeldLock, locks } from 'flotilla/locks';
import { type ReplicatedOptions, replicated } from 'flotilla/replication';
import { type RunOptions, run } from 'flotilla/run';
import { z } from 'zod';
import { engines } from './testing-servers.ts';

const Notes = contract('notes', {
	version: 1,
	commands: { act: { input: z.object({ index: z.int() }), idempotent: true } },
});
const migrations = [{ name: '0001-notes', sql: 'create table notes (note text primary key)' }];

export type Tools = Environment<typeof Notes, Record<never, never>, typeof locks>;
type Elections = NonNullable<
	Implementation<typeof Notes, Record<never, never>, typeof locks>['elect']
>;

/** The servers of an instance, as JSON for another process. */
export interface Site {
	readonly engine: string;
	/** The port of the server that keeps the locks. */
	readonly port: number;
	/** The start of the names of its schemas on PostgreSQL. */
	readonly prefix: string;
}

export function optionsOf(site: Site | ReplicatedOptions): Partial<RunOptions> {
	if (!('members' in site)) return serversOf(site);
	return { databases: replicated(site), transport: { token: 'the token of this test' } };
}

export function serversOf({ engine, port, prefix }: Site) {
	const lockStore = engines[engine]?.store(port);
	const url = new URL(`${process.env.FLOTILLA_POSTGRES_URL}`);
	if (lockStore === undefined) url.port = `${port}`;
	return {
		databases: postgres({ url: url.href, layout: 'schema', prefix }),
		...(lockStore && { lockStore }),
	};
}

export async function startInstance(
	options: Partial<RunOptions> = {},
	{
		elect = {},
		hasDatabase = true,
	}: { readonly elect?: Elections; readonly hasDatabase?: boolean } = {},
) {
	const acts: ((tools: Tools) => Promise<unknown>)[] = [];
	const notes = service(Notes, { uses: [locks], ...(hasDatabase && { migrations }) }, (tools) => ({
		commands: { act: async ({ index }) => void (await acts[index]?.(tools)) },
		elect,
	}));
	const dataDir = mkdtempSync(join(tmpdir(), 'flotilla-locks-'));
	const remove = () => rmSync(dataDir, { recursive: true });
	const fleet = await run(app('notes', [notes]), { dataDir, logLevel: 'error', ...options }).catch(
		(error) => {
			remove();
			throw error;
		},
	);
	/** Settles like `work`, so that a test sees the errors that a handler sees. */
	const act = async <T>(work: (tools: Tools) => Promise<T>, signal?: AbortSignal): Promise<T> => {
		let result: Promise<T> | undefined;
		const count = acts.push((tools) => {
			result = work(tools);
			return result.catch(() => {});
		});
		const call = fleet
			.client(Notes)
			.act({ index: count - 1 }, { timeoutMs: 120_000, ...(signal && { signal }) });
		await call.catch((error) => result ?? Promise.reject(error));
		return result as Promise<T>;
	};
	return {
		fleet,
		dataDir,
		act,
		/** Writes in a separate command, behind a fence if it gets a lock. */
		write: (note: string, held?: HeldLock) =>
			act(({ tx }) =>
				tx(async (t) => {
					if (held !== undefined) await t.fence(held);
					await t.run`insert into notes (note) values (${note}) on conflict do nothing`;
				}),
			),
		async notes() {
			const Row = z.object({ note: z.string() });
			const rows = await act(({ read }) =>
				read((t) => t.all(Row)`select note from notes order by note`),
			);
			return rows.map(({ note }) => note);
		},
		[Symbol.asyncDispose]: () => fleet.close().finally(remove),
	};
}
