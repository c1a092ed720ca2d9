import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { z } from 'zod';
import { limits } from './limits.ts';

const Description = z.object({ url: z.string(), token: z.string(), processId: z.int() });

/** A process on this machine, named after its data folder. */
export interface LocalProcess extends z.infer<typeof Description> {
	readonly name: string;
	readonly data: string;
}

/**
 * Lists the operations ports of the processes on this machine. Their addresses come from data folders, never from
 * telemetry, whose senders could name any address.
 */
export async function processesOn(folders: readonly string[]): Promise<readonly LocalProcess[]> {
	return (await Promise.all(folders.map(processOn))).flat();
}

/** Questions to all processes. A process that fails does not hide the answers of the others. */
export class Survey {
	readonly unreachable = new Set<string>();
	readonly #processes: readonly LocalProcess[];

	constructor(processes: readonly LocalProcess[]) {
		this.#processes = processes;
	}

	get asked(): number {
		return this.#processes.length;
	}

	/** @param field The field of each answer that has the rows, unless the answer itself does. */
	async rows<Row>(path: string, schema: z.ZodType<Row>, field?: string): Promise<Row[]> {
		const answers = this.#processes.map(async (process) => {
			try {
				const answer = await ask(process, 'GET', path);
				const rows = field === undefined ? answer : answer.flatMap((one) => one[field] as object[]);
				return rows.map((row) => schema.parse({ ...row, process: process.name }));
			} catch {
				this.unreachable.add(process.name);
				return [];
			}
		});
		return (await Promise.all(answers)).flat();
	}
}

/** Sends a request to an operations port. A process without the route has no rows. */
export async function ask(
	{ name, url, token }: LocalProcess,
	method: 'GET' | 'POST',
	path: string,
): Promise<readonly Readonly<Record<string, unknown>>[]> {
	const response = await fetch(url + path, {
		method,
		headers: { authorization: `Bearer ${token}` },
		signal: AbortSignal.timeout(method === 'GET' ? limits.questionMs : limits.changeMs),
	});
	const answer = (await response.json()) as Record<string, unknown>;
	if (response.status === 404) return [];
	if (!response.ok) throw new Error(`${name} answered: ${answer.error}`);
	return [answer].flat();
}

async function processOn(data: string): Promise<readonly LocalProcess[]> {
	try {
		const text = await readFile(join(data, 'operations.json'), 'utf8');
		return [{ ...Description.parse(JSON.parse(text)), name: basename(data), data }];
	} catch {
		// No process runs on this folder now.
		return [];
	}
}
