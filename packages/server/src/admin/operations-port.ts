import { join, resolve } from 'node:path';
import {
	type AdminConnection,
	type AdminEndpoint,
	adminClient,
	allPages,
	connectAdmin,
	describeFailure,
	localEndpoints,
	ProcessesAdmin,
	type ProcessStatus,
} from 'flotilla/admin';
import { meshFetch } from 'flotilla/engine';
import { readTextFile } from 'flotilla/internal';
import { followSecret } from '../config/follow-secret.ts';
import { upwards } from '../project/project.ts';
import { directoriesIn, isOwnProcess, readOwn } from '../serve/running-description.ts';
import { shownPath } from '../terminal/shown-path.ts';
import { UsageError } from '../usage-error.ts';
import { lookUp } from './look-up.ts';

/** The operations port of a local process, and its token. */
export interface OperationsPort {
	readonly data: string;
	readonly app: string;
	readonly services: readonly string[];
	readonly url: string;
	readonly token: string;
	readonly aliases?: readonly string[] | undefined;
}

/** The options that select a running app, and the format of the output. */
export interface TargetArguments {
	/** The operations port of any process of the app. */
	readonly address?: string;
	/** The data directory of one process or of a fleet, instead of all that run here. */
	readonly data?: string;
	readonly json?: boolean;
}

/**
 * Connects to the app that a command names. By default that is the one at `FLOTILLA_ADMIN_ADDRESS`, in `FLOTILLA_DATA`
 * (as in a container), or in this directory.
 *
 * @throws {UsageError} No process runs there, or the token for an address is missing.
 */
export function connectTo(target: TargetArguments): AdminConnection {
	const url = addressOf(target);
	return connectAdmin(url === undefined ? localEndpoints(portsOf(target)) : remoteEndpoint(url));
}

/** Finds the local processes of the app that a command names; none if it names an address. */
export function portsOf(target: TargetArguments): readonly OperationsPort[] {
	if (addressOf(target) !== undefined) return [];
	return findOperationsPorts(target.data ?? (process.env.FLOTILLA_DATA || undefined));
}

function addressOf({ address, data }: TargetArguments): string | undefined {
	return (
		address ?? (data === undefined ? process.env.FLOTILLA_ADMIN_ADDRESS || undefined : undefined)
	);
}

/** @throws {UsageError} `FLOTILLA_ADMIN_TOKEN` is not set. */
export function remoteEndpoint(url: string): AdminEndpoint {
	const { FLOTILLA_ADMIN_TOKEN: token, FLOTILLA_MESH_AUTHORITIES: authorities } = process.env;
	if (!token) {
		throw new UsageError(
			'An address needs the operator token of the app. Set FLOTILLA_ADMIN_TOKEN.',
		);
	}
	// An https: URL leads to a proxy with its own certificate. The file changes with each rotation.
	const isInMesh = authorities && !url.startsWith('https:');
	return {
		url,
		token: followSecret('FLOTILLA_ADMIN_TOKEN', token),
		resolve: () => lookUp(url),
		...(isInMesh && { fetch: meshFetch(() => readTextFile(authorities)) }),
	};
}

/** Connects to exactly these processes, which forward nothing. */
export function connectToPorts(ports: readonly OperationsPort[]): AdminConnection {
	return connectAdmin(localEndpoints(ports).map((endpoint) => ({ ...endpoint, forward: false })));
}

/** Asks exactly these processes for their status. @throws {UsageError} One does not respond. */
export async function statusOf(
	ports: readonly OperationsPort[],
): Promise<readonly ProcessStatus[]> {
	const { list } = adminClient(ProcessesAdmin, connectToPorts(ports));
	const {
		items,
		failures: [failure],
	} = await allPages((page) => list({}, page));
	if (failure !== undefined) throw new UsageError(describeFailure(failure));
	return items;
}

/**
 * Finds the operations ports of all running processes whose data directory is below `.flotilla`, in
 * this directory or the nearest one above that has one.
 *
 * @param data Only the process with this data directory, or those of a fleet: `flotilla up` gives each a subdirectory.
 * @throws {UsageError} No process runs there.
 */
export function findOperationsPorts(data: string | undefined): readonly OperationsPort[] {
	if (data !== undefined) {
		const root = resolve(data);
		const ports = [root, ...directoriesIn(root)].flatMap((directory) => readPort(directory) ?? []);
		if (ports.length > 0) return ports;
		throw new UsageError(`No process of yours is running on ${data}.`);
	}
	for (const directory of upwards(process.cwd())) {
		const root = join(directory, '.flotilla');
		const ports = directoriesIn(root).flatMap((data) => readPort(data) ?? []);
		if (ports.length > 0) return ports;
	}
	const place = shownPath(process.cwd());
	throw new UsageError(
		`No app is running in ${place}. Start it, or name it with --address or --data.`,
	);
}

/** Returns `undefined` unless a process of this user runs in that data directory. */
export function readPort(data: string): OperationsPort | undefined {
	try {
		const text = readOwn(data, 'operations.json');
		const { app, services, aliases, url, token, processId } = JSON.parse(text) as Readonly<
			Record<string, unknown>
		>;
		if (typeof url !== 'string' || typeof token !== 'string') return undefined;
		if (!isOwnProcess(Number(processId))) return undefined;
		return {
			data,
			app: String(app),
			services: Array.isArray(services) ? services : [],
			aliases: Array.isArray(aliases) ? aliases : [],
			url,
			token,
		};
	} catch {
		return undefined;
	}
}
