import { postgres } from '@flotilla/postgres';
import { type App, app, contract, service } from 'flotilla';
import { replicated } from 'flotilla/replication';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import type { MeasuredServer } from '../load/measured-server.ts';

export const token = 'the token of this benchmark';

const Row = z.object({ key: z.int(), value: z.string() });

export const Store = contract('store', {
	version: 1,
	queries: { count: { output: z.int() } },
	commands: {
		// As in etcd, a put has no idempotency record.
		put: { input: Row, output: z.int(), idempotent: true },
		writeThree: { input: Row, output: z.int() },
	},
});

const migrations = ['one', 'two', 'three'].map((table, at) => ({
	name: `00${at + 1}-${table}`,
	sql: `create table ${table} (key integer not null primary key, value text not null)`,
}));

export const stores: App = app('bench', [
	service(Store, { migrations }, ({ read, tx }) => ({
		queries: {
			count: () =>
				read(
					async (t) =>
						(await t.one(z.object({ count: z.int() }))`select count(*) as count from one`).count,
				),
		},
		commands: {
			put: ({ key, value }) =>
				tx(async (t) => {
					await t.run`insert into one values (${key}, ${value}) on conflict (key) do update set value = excluded.value`;
					return key;
				}),
			writeThree: ({ key, value }) =>
				tx(async (t) => {
					await Promise.all([
						t.run`insert into one values (${key}, ${value})`,
						t.run`insert into two values (${key}, ${value})`,
						t.run`insert into three values (${key}, ${value})`,
					]);
					return key;
				}),
		},
	})),
]);

/** @param option JSON with `dataDir`, and perhaps the options of `replicated` or the `url` of PostgreSQL. */
export async function serve(option: string): Promise<MeasuredServer> {
	const { dataDir, url, ...group } = JSON.parse(option);
	const fleet = await run(stores, {
		dataDir,
		logLevel: 'error',
		transport: { token, registry: staticRegistry({}), listen: { host: '127.0.0.1', port: 0 } },
		...(url && { databases: postgres({ url }) }),
		...(group.member && { databases: replicated(group) }),
	});
	// The callers count the rows instead.
	return { port: fleet.address?.port ?? 0, handlerRuns: () => Number.NaN };
}
