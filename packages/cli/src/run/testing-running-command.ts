import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { startWith } from '../sim/testing-command.ts';

/** Long enough for slow machines. Makes a test fail instead of hang. */
const LATE_MS = 30_000;

export interface CommandPlace {
	readonly directory: string;
	readonly variables?: Readonly<Record<string, string>>;
	/** Whether it leads a process group, as in a terminal. */
	readonly isForeground?: boolean;
}

/** A running command and its output so far. */
export class RunningCommand implements AsyncDisposable {
	readonly child: ChildProcess;
	readonly #ended: Promise<unknown>;
	readonly #texts = { stdout: '', stderr: '' };
	/** The end of the output that `says` has matched already. */
	readonly #seen = { stdout: 0, stderr: 0 };
	readonly #checks = new Set<() => void>();

	constructor(
		{ directory, variables = {}, isForeground = false }: CommandPlace,
		...args: readonly string[]
	) {
		this.child = startWith({ cwd: directory, variables, detached: isForeground }, ...args);
		this.#ended = once(this.child, 'close');
		for (const name of ['stdout', 'stderr'] as const) {
			this.child[name]?.setEncoding('utf8').on('data', (text: string) => {
				this.#texts[name] += text;
				for (const check of this.#checks) check();
			});
		}
	}

	get stdout(): string {
		return this.#texts.stdout;
	}

	get stderr(): string {
		return this.#texts.stderr;
	}

	/** Waits until the command prints a match, after the previous match. */
	async says(
		stream: 'stdout' | 'stderr',
		pattern: RegExp,
		lateMs: number = LATE_MS,
	): Promise<string> {
		const found = Promise.withResolvers<string>();
		const check = (): void => {
			const match = pattern.exec(this.#texts[stream].slice(this.#seen[stream]));
			if (match === null) return;
			this.#seen[stream] += match.index + match[0].length;
			this.#checks.delete(check);
			found.resolve(match[1] ?? match[0]);
		};
		this.#checks.add(check);
		check();
		const fail = (how: string): void =>
			found.reject(new Error(`${how} without ${pattern}:\n${this.stdout}\n${this.stderr}`));
		const late = setTimeout(() => fail('it has been silent'), lateMs);
		void this.#ended.then(() => fail('it ended'));
		return found.promise.finally(() => clearTimeout(late));
	}

	/** Returns the address of the gateway once it is printed. */
	url(): Promise<string> {
		return this.says('stdout', /OpenAPI +(http:\S+)\/openapi\.json/);
	}

	/** @returns Its exit code, or the signal that ended it. */
	async stop(signal: NodeJS.Signals): Promise<number | string | null> {
		this.child.kill(signal);
		return this.ended();
	}

	async ended(): Promise<number | string | null> {
		await this.#ended;
		return this.child.exitCode ?? this.child.signalCode;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		if (this.child.exitCode === null && this.child.signalCode === null) await this.stop('SIGKILL');
	}
}

/** Resolves when a process that is not our child has ended. */
export async function gone(processId: number): Promise<void> {
	for (;;) {
		try {
			process.kill(processId, 0);
		} catch {
			return;
		}
		await new Promise((resolve) => setTimeout(resolve, 10));
	}
}
