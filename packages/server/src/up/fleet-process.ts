import { setTimeout } from 'node:timers/promises';
import type { ProcessStatus } from 'flotilla/admin';
import { findOperationsPorts, type OperationsPort, statusOf } from '../admin/operations-port.ts';
import { UsageError } from '../usage-error.ts';

const POLL_INTERVAL_MS = 100;

/** How long a process may take to end and to be ready again. */
const LATE_MS = 60_000;

const WHEN_DOWN =
	'The log of `flotilla up` says why a process is down. If it stays down, start `flotilla up` again.';

/** A process that runs here, and its data directory. */
export interface FleetProcess {
	readonly processId: number;
	readonly data: string;
	/** The data directory of its fleet; `undefined` for the usual one. */
	readonly fleet: string | undefined;
}

/**
 * Finds the processes that run a service.
 *
 * @param service `gateway` means the processes without a service.
 * @param fleet The data directory of the fleet. Default: that of `flotilla up` in this directory.
 * @throws {UsageError} No process runs it here.
 */
export async function processesOf(
	service: string,
	fleet: string | undefined,
): Promise<readonly FleetProcess[]> {
	const running = await Promise.all(
		findOperationsPorts(fleet).map(async (port) => ({ port, ...(await processAt(port)) })),
	);
	const names = ({ serves }: ProcessStatus): readonly (string | undefined)[] =>
		serves.length === 0 ? ['gateway'] : serves.map((one) => one.split('@')[0]);
	const wanted = running.filter((one) => names(one).includes(service));
	if (wanted.length > 0) {
		return wanted.map(({ port, processId }) => ({ processId, data: port.data, fleet }));
	}
	const known = [...new Set(running.flatMap(names))].toSorted().join(', ');
	throw new UsageError(
		`No process here runs '${service}'. There are processes for: ${known}. ${WHEN_DOWN}`,
	);
}

/**
 * Ends a process and waits until `flotilla up`, which supervises it, has started its successor.
 *
 * @param options.stopMs How much longer than a minute the process may need to stop.
 * @returns The id of the successor, which is ready and known to its callers.
 * @throws {UsageError} It is not ready in time.
 */
export async function replace(
	{ processId: before, data, fleet }: FleetProcess,
	signal: 'SIGTERM' | 'SIGKILL',
	{
		impatience,
		stopMs = 0,
	}: { readonly impatience?: AbortSignal | undefined; readonly stopMs?: number } = {},
): Promise<number> {
	process.kill(before, signal);
	const lateMs = performance.now() + stopMs + LATE_MS;
	while (performance.now() < lateMs) {
		await setTimeout(POLL_INTERVAL_MS, undefined, { signal: impatience });
		try {
			const [port] = findOperationsPorts(data) as readonly [OperationsPort];
			const successor = await processAt(port);
			if (successor.processId === before || !(await fetch(`${port.url}/health/ready`)).ok) continue;
			if (await isKnown(successor, fleet)) return successor.processId;
		} catch {
			// It has ended, and its successor is not there yet.
		}
	}
	throw new UsageError(
		`The successor of process ${before} is not ready. The other processes were left alone. ${WHEN_DOWN}`,
	);
}

/** Whether all processes here that call its services have learned its address from the registry. */
async function isKnown(
	{ serves, shard, endpoint }: ProcessStatus,
	fleet: string | undefined,
): Promise<boolean> {
	// A registry may have another name for the host.
	const port = endpoint?.slice(endpoint.lastIndexOf(':')) ?? '';
	const names = serves.flatMap((name) => [name, `${name}#${shard}`]);
	const callers = await statusOf(findOperationsPorts(fleet));
	return callers.every(({ links }) => {
		const known = links.filter(({ service }) => names.includes(service));
		return known.length === 0 || known.some((link) => link.endpoint.endsWith(port));
	});
}

async function processAt(port: OperationsPort): Promise<ProcessStatus> {
	const [status] = await statusOf([port]);
	return status as ProcessStatus;
}
