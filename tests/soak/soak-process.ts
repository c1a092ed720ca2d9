import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { spawnWithUs } from '../../benchmarks/src/load/spawn-with-us.ts';
import type { Journal } from './journal.ts';

export const flotilla = fileURLToPath(
	new URL('../../packages/flotilla/bin/flotilla.js', import.meta.url),
);

/** A start or a stop that takes longer hangs. */
const LATE_MS = 120_000;

/** The resources of a process at one moment. */
export interface Usage {
	readonly atMs: number;
	readonly memoryMiB: number;
	readonly descriptors: number;
	/** Whether calls were piling up behind an outage of the database. */
	readonly hasBacklog: boolean;
}

/** A command of `flotilla` that keeps running, and starts again with the same data directory and ports. */
export class SoakProcess {
	readonly name: string;
	readonly data: string;
	readonly variables: Record<string, string>;
	/** The measurements of each of its processes. */
	readonly lives: Usage[][] = [];
	readonly #args: readonly string[];
	readonly #journal: Journal;
	/** `undefined` unless the process should run. */
	#child: ChildProcess | undefined;

	constructor(journal: Journal, name: string, args: readonly string[], variables: object) {
		this.name = name;
		this.data = `${journal.directory}/${args[0] === 'run' ? 'fleet/' : ''}${name}`;
		this.variables = { ...variables };
		this.#args = [...args, `--data=${this.data}`, '--json'];
		this.#journal = journal;
	}

	get processId(): number {
		if (this.#child?.pid === undefined) throw new Error(`${this.name} does not run.`);
		return this.#child.pid;
	}

	/** Resolves when the process says that it is ready. */
	async start(): Promise<void> {
		const log = openSync(`${this.#journal.directory}/${this.name}.log`, 'a');
		const child = spawnWithUs([process.execPath, flotilla, ...this.#args], {
			env: { ...process.env, ...this.variables },
			stdio: ['ignore', 'pipe', log],
		});
		closeSync(log);
		this.#child = child;
		this.lives.push([]);
		child.once('exit', (code, signal) => {
			if (this.#child !== child) return;
			this.#child = undefined;
			this.#journal.violation(`${this.name} ended by itself, with ${code ?? signal}`);
		});
		using _ = setTimeout(() => child.kill('SIGKILL'), LATE_MS);
		for await (const _line of createInterface(child.stdout as Readable)) {
			return this.#journal.note(`${this.name} is ready`);
		}
		throw new Error(`${this.name} did not start.`);
	}

	async stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
		const child = this.#child;
		if (child === undefined) return;
		this.#child = undefined;
		this.#journal.note(`${this.name} gets ${signal}`);
		using _ = setTimeout(() => child.kill('SIGKILL'), LATE_MS);
		child.kill(signal);
		const [code] = await once(child, 'exit');
		if (signal === 'SIGTERM' && code !== 0)
			this.#journal.violation(`${this.name} ended with ${code} after SIGTERM`);
	}

	measure(hasBacklog: boolean): void {
		try {
			const directory = `/proc/${this.processId}`;
			const [, kib] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`${directory}/status`, 'utf8')) ?? [];
			const descriptors = readdirSync(`${directory}/fd`).length;
			const usage = {
				atMs: performance.now(),
				memoryMiB: Number(kib) / 1_024,
				descriptors,
				hasBacklog,
			};
			if (kib !== undefined) this.lives.at(-1)?.push(usage);
		} catch {
			// A drill has ended the process.
		}
	}
}
