import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
	type AdminConnection,
	type AdminEndpoint,
	connectAdmin,
	localEndpoints,
} from 'flotilla/admin';
import { z } from 'zod';

const Description = z.object({
	app: z.string().default(''),
	services: z.array(z.string()).default([]),
	aliases: z.array(z.string()).default([]),
	url: z.string(),
	token: z.string(),
	processId: z.int(),
});

/** A process on this machine, named after its data directory. */
export interface LocalProcess extends z.infer<typeof Description> {
	readonly name: string;
	readonly data: string;
}

/**
 * Lists the operations ports of the processes on this machine. Their addresses come from data directories, never from
 * telemetry, whose senders could name any address.
 */
export async function processesOn(
	directories: readonly string[],
): Promise<readonly LocalProcess[]> {
	return (await Promise.all(directories.map(processOn))).flat();
}

/** Connects to the local processes and to a remote app. Returns `undefined` if there is neither. */
export function connectTo(
	local: readonly LocalProcess[],
	remote: AdminEndpoint | undefined,
	overrides: Pick<AdminEndpoint, 'forward'> = {},
): AdminConnection | undefined {
	const endpoints = [...localEndpoints(local), ...(remote ? [remote] : [])];
	if (endpoints.length === 0) return undefined;
	return connectAdmin(endpoints.map((endpoint) => ({ ...endpoint, ...overrides })));
}

async function processOn(data: string): Promise<readonly LocalProcess[]> {
	try {
		const text = await readFile(join(data, 'operations.json'), 'utf8');
		return [{ ...Description.parse(JSON.parse(text)), name: basename(data), data }];
	} catch {
		// No process is using this directory now.
		return [];
	}
}
