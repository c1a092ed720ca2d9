import type * as TestingPooler from '../../../packages/engines/postgres/src/testing-pooler.ts';
import { postgresServer } from '../checkout/postgres-server.ts';
import type { ProcessTree } from '../harness/process-tree.ts';
import { privateServers } from './counted-postgres.ts';
import { openPostgresProxy, type Traffic } from './postgres-proxy.ts';

/**
 * A PostgreSQL server for one subject. A shared server would charge the CPU time of a connection that closes to
 * whichever subject is measured at that moment.
 */
export interface PrivateDatabase {
	/** The URL for the subject. */
	readonly url: string;
	/** The URL that bypasses the proxy and the pooler. */
	readonly directUrl: string;
	/** The processes of the server, without the proxy and the pooler. */
	processes(): ProcessTree;
	/** The totals of the proxy, if there is one. Its statements include `BEGIN` and `COMMIT`, which are much of a poll. */
	traffic(): Traffic | undefined;
}

export interface DatabaseOptions {
	/** Puts a proxy in front, which counts the traffic and adds this time to each round trip. */
	readonly distanceMs?: number | undefined;
	/** Puts PgBouncer in transaction mode behind the proxy. */
	readonly isPooled?: boolean;
	/** Settings of the server, such as `autovacuum=off`. */
	readonly settings?: readonly string[];
}

/** Starts a server that lasts as long as `opened`. */
export async function privateDatabase(
	opened: AsyncDisposableStack,
	{ distanceMs, isPooled, settings }: DatabaseOptions,
): Promise<PrivateDatabase> {
	const { url: directUrl } = await (await privateServers(opened)).start(settings);
	const server = await postgresServer(directUrl);
	await server.close();
	const { url } = isPooled ? opened.use(await startPooler(directUrl)) : { url: directUrl };
	const proxy =
		distanceMs === undefined ? undefined : opened.use(await openPostgresProxy(url, distanceMs));
	return {
		url: proxy?.url ?? url,
		directUrl,
		processes: () => ({ roots: [server.id] }),
		traffic: () => {
			if (proxy === undefined) return undefined;
			const traffic = proxy.traffic();
			return { ...traffic, statements: traffic.statements + proxy.controls };
		},
	};
}

async function startPooler(serverUrl: string): Promise<TestingPooler.TestPooler> {
	// The package does not export the pooler of its tests.
	const url = new URL('./testing-pooler.ts', import.meta.resolve('@flotilla/postgres'));
	const testing: typeof TestingPooler = await import(url.href);
	return testing.startPooler(serverUrl, 'pool_mode = transaction', 'max_client_conn = 500');
}
