import { findOperationsPorts, type OperationsPort, statusOf } from '@flotilla/server/admin';
import { UsageError } from '@flotilla/server/cli';
import type { ProcessStatus } from 'flotilla/admin';

/** The mean use of resources by one process. */
export interface Usage {
	/** None for a gateway. */
	readonly services: readonly string[];
	readonly cores: number;
	/** The shares of time that its event loops were busy, added up. */
	readonly busy: number;
	/** The transactions and reads in progress. On a server, each has a connection. */
	readonly transactions: number;
	readonly memoryMiB: number;
}

/**
 * Begins to measure the processes that run here.
 *
 * @returns A function that ends the measurement. It throws a `UsageError` if processes started or stopped during it.
 */
export async function measureProcesses(
	data: string | undefined,
): Promise<() => Promise<readonly Usage[]>> {
	const before = await countersOf(data);
	return async () => {
		const after = await countersOf(data);
		return after.map((second) => {
			const first = before.find(({ processId }) => processId === second.processId);
			if (first === undefined || before.length !== after.length) {
				throw new UsageError(
					'Processes started or ended during the test, so no cost was saved. Run it again.',
				);
			}
			const share = (name: 'cpuMs' | 'busyMs' | 'databaseMs'): number =>
				(second[name] - first[name]) / (second.atMs - first.atMs);
			return {
				services: [...new Set(second.serves.map((name) => name.replace(/@.*/, '')))],
				cores: share('cpuMs'),
				busy: share('busyMs'),
				transactions: share('databaseMs'),
				memoryMiB: second.residentBytes / 2 ** 20,
			};
		});
	};
}

async function countersOf(data: string | undefined) {
	// The directories of workers are inside that of their process.
	const found = findOperationsPorts(data).flatMap((port) => findOperationsPorts(port.data));
	const threads = await Promise.all(
		new Map(found.map((port) => [port.url, port])).values().map(ask),
	);
	return [...Map.groupBy(threads, ({ processId }) => processId).values()].map((own) => ({
		...(own[0] as (typeof own)[number]),
		busyMs: own.reduce((sum, one) => sum + one.busyMs, 0),
		databaseMs: own.reduce((sum, one) => sum + one.databaseMs, 0),
	}));
}

async function ask(port: OperationsPort) {
	const [status] = await statusOf([port]);
	const atMs = performance.now();
	const metrics = await (await fetch(`${port.url}/metrics`)).text();
	const sums = metrics.matchAll(/^db_client_operation_duration_seconds_sum\{.*\} (\S+)$/gm);
	const databaseMs = sums.reduce((total, [, seconds]) => total + Number(seconds) * 1_000, 0);
	return { ...(status as ProcessStatus), atMs, databaseMs };
}
