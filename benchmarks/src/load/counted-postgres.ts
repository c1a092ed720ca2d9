import assert from 'node:assert/strict';
import type * as TestingServer from '../../../packages/engines/postgres/src/testing-server.ts';
import { rowsAt } from '../checkout/postgres-server.ts';
import { openPostgresProxy, type Traffic } from './postgres-proxy.ts';

/** The database work for each operation. */
export interface Counts extends Traffic {
	/** Commit and abort records in the write-ahead log. */
	readonly writingTransactions: number;
	/** The pages that statements found in the shared buffers or read from disk. */
	readonly pages: number;
}

/** A PostgreSQL server without other clients, because its write-ahead log covers all databases. */
export interface CountedPostgres {
	/** The URL for the measured clients. */
	readonly url: string;
	/** The URL that bypasses the proxy. Name a column `uncounted` to exclude the pages of a query too. */
	readonly directUrl: string;
	/** Counts everything that happens during `work`, and divides it by `operations`. */
	count(operations: number, work: () => Promise<unknown>): Promise<Counts>;
}

const SETTINGS = [
	'shared_preload_libraries=pg_stat_statements',
	'wal_keep_size=1GB',
	'autovacuum=off',
];

/** Prepares private servers that last as long as `opened`. They run the binaries of `FLOTILLA_POSTGRES_URL`. */
export async function privateServers(
	opened: AsyncDisposableStack,
): Promise<TestingServer.TestServers> {
	// The package does not export the servers of its tests.
	const url = new URL('./testing-server.ts', import.meta.resolve('@flotilla/postgres'));
	const { testServers }: typeof TestingServer = await import(url.href);
	const servers = opened.use(await testServers(process.env.FLOTILLA_POSTGRES_URL ?? ''));
	return servers ?? assert.fail('a private server needs the PostgreSQL binaries on this machine');
}

/** Starts a server that lasts as long as `opened`. Needs PostgreSQL 15 or newer. */
export async function countedPostgres(opened: AsyncDisposableStack): Promise<CountedPostgres> {
	const { url: directUrl } = await (await privateServers(opened)).start(SETTINGS);
	const proxy = opened.use(await openPostgresProxy(directUrl));
	const query = async (text: string) => (await rowsAt(directUrl, 'public', text))[0] ?? {};
	await query('create extension pg_stat_statements');
	await query('create extension pg_walinspect');
	const read = async () => {
		// The commit of this message flushes the log, which makes all earlier records readable.
		const { lsn, pages } = await query(`
			select pg_logical_emit_message(true, '', '')::text as lsn,
				sum(shared_blks_hit + shared_blks_read) as pages, 0 as uncounted
			from pg_stat_statements where query not like '%uncounted%'`);
		return { lsn: String(lsn), pages: Number(pages), ...proxy.traffic() };
	};
	return {
		url: proxy.url,
		directUrl,
		count: async (operations, work) => {
			const before = await read();
			await work();
			const after = await read();
			const { records } = await query(`
				select count(*) as records, 0 as uncounted
				from pg_get_wal_records_info('${before.lsn}', '${after.lsn}')
				where resource_manager = 'Transaction' and record_type in ('COMMIT', 'ABORT', 'PREPARE')`);
			const each = (key: keyof Traffic | 'pages') => (after[key] - before[key]) / operations;
			return {
				// One of the commits belongs to the first message.
				writingTransactions: (Number(records) - 1) / operations,
				statements: each('statements'),
				roundTrips: each('roundTrips'),
				rollbacks: each('rollbacks'),
				pages: each('pages'),
			};
		},
	};
}
