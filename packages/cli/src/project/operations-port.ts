import { join, resolve } from 'node:path';
import { foldersIn, isOwnProcess, readOwn, upwards } from '@flotilla/server/cli';
import { shownPath } from '../terminal/shown-path.ts';
import { UsageError } from '../usage-error.ts';

/** The operations port of a local process, and its token. */
export interface OperationsPort {
	readonly data: string;
	readonly url: string;
	readonly token: string;
}

/** A process that answers this late is frozen, or very busy. */
const ANSWER_MS = 10_000;

/** Which processes a command asks, and how it prints their answers. */
export interface AskedProcesses {
	/** The data folder of one process or of a fleet, instead of all that run here. */
	readonly data?: string;
	readonly json?: boolean;
}

/**
 * Finds the operations ports of all running processes whose data folder is below `.flotilla`, in
 * this folder or the nearest one above that has one.
 *
 * @param data Only the process with this data folder, or those of a fleet: `flotilla up` gives each a folder in its own.
 * @throws {UsageError} No process runs there.
 */
export function findOperationsPorts(data: string | undefined): readonly OperationsPort[] {
	if (data !== undefined) {
		const root = resolve(data);
		const ports = [root, ...foldersIn(root)].flatMap((folder) => readPort(folder) ?? []);
		if (ports.length > 0) return ports;
		throw new UsageError(`No process of yours is running on ${data}.`);
	}
	for (const folder of upwards(process.cwd())) {
		const root = join(folder, '.flotilla');
		const ports = foldersIn(root).flatMap((data) => readPort(data) ?? []);
		if (ports.length > 0) return ports;
	}
	const place = shownPath(process.cwd());
	throw new UsageError(
		`No app is running in ${place}. Start it, or name the data folder of the process with --data.`,
	);
}

/**
 * Sends a request to each port and concatenates the returned rows.
 *
 * @param route Such as `GET /events`.
 * @throws {UsageError} A process does not respond, or refuses the request.
 */
export async function askOperations<Row>(
	ports: readonly OperationsPort[],
	route: string,
	query: Readonly<Record<string, string | undefined>> = {},
	body: string | null = null,
): Promise<readonly Row[]> {
	const [method = '', path = ''] = route.split(' ');
	const given = Object.entries(query).filter(([, value]) => value !== undefined);
	const search = new URLSearchParams(given as [string, string][]);
	const answers = ports.map(async ({ url, token, data }) => {
		const headers = { authorization: `Bearer ${token}` };
		let response: Response;
		try {
			response = await fetch(`${url}${path}?${search}`, {
				method,
				headers,
				body,
				signal: AbortSignal.timeout(ANSWER_MS),
			});
		} catch (error) {
			const { cause = error } = error as Error;
			const reason = (cause as Error).message;
			throw new UsageError(`The process on ${shownPath(data)} does not answer: ${reason}.`);
		}
		const answer = (await response.json()) as readonly Row[] & { readonly error: string };
		// The process does not use the feature that serves this route.
		if (response.status === 404) return [];
		if (!response.ok) throw new UsageError(answer.error);
		return answer;
	});
	return (await Promise.all(answers)).flat();
}

/**
 * Sends a request to the processes that a command asks, and returns their rows.
 *
 * @param missing The error when there are no rows; when absent, none are an answer, too.
 * @throws {UsageError} Like `askOperations`.
 */
export async function askProcesses<Row>(
	{ data }: AskedProcesses,
	route: string,
	query?: Readonly<Record<string, string | undefined>>,
	missing?: string,
): Promise<readonly Row[]> {
	const rows = await askOperations<Row>(findOperationsPorts(data), route, query);
	if (rows.length === 0 && missing !== undefined) throw new UsageError(missing);
	return rows;
}

function readPort(data: string): OperationsPort | undefined {
	try {
		const text = readOwn(data, 'operations.json');
		const { url, token, processId } = JSON.parse(text) as Readonly<Record<string, unknown>>;
		if (typeof url !== 'string' || typeof token !== 'string') return undefined;
		return isOwnProcess(Number(processId)) ? { data, url, token } : undefined;
	} catch {
		return undefined;
	}
}
