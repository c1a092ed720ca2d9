import { setTimeout } from 'node:timers/promises';
import { LogView } from 'flotilla/internal';
import { AppChild } from './child-process.ts';
import type { DownProcess } from './down-file.ts';
import type { MemberMessage, MemberRequest } from './messages.ts';
import { Restarts } from './restarts.ts';

/** How many of its last lines are repeated when a process is given up. */
const LINES_KEPT = 20;

export interface MemberOptions {
	readonly name: string;
	readonly entry: URL;
	/** Returns what it is to run, each time. */
	readonly request: () => MemberRequest;
	/** Returns the changes of its environment, each time. */
	readonly variables: () => Promise<NodeJS.ProcessEnv>;
	/** Prints a line of its log, or about it. */
	readonly print: (line: string) => void;
	/** Called when it runs, each time. */
	readonly onRunning: (message: MemberMessage) => void;
	/** Called when it has ended, each time. */
	readonly onEnded: () => void;
	/** Called after that, unless it was stopped. */
	readonly onDown: (down: DownProcess) => void;
}

/** A process that is started again when it ends, until `stop`. */
export class Member {
	readonly #options: MemberOptions;
	readonly #restarts = new Restarts();
	readonly #stopped = new AbortController();
	readonly #lines: string[] = [];
	#child: AppChild<MemberMessage> | undefined;

	constructor(options: MemberOptions) {
		this.#options = options;
	}

	/** Resolves after `stop`, or when the process has ended too often. */
	async run(): Promise<void> {
		const { name, print, onEnded, onDown } = this.#options;
		const { signal } = this.#stopped;
		while (!signal.aborted) {
			const variables = await this.#options.variables();
			if (signal.aborted) return;
			const { code, signal: killer, hasRun } = await this.#runOnce(variables);
			onEnded();
			if (signal.aborted) return;
			// A process that was asked to stop, as in a rolling restart, has not failed.
			const delayMs = code === 0 && hasRun ? 0 : this.#restarts.ended(performance.now());
			const how = killer === null ? `with exit code ${code}` : `by ${killer}`;
			onDown({ name, how, staysDown: delayMs === undefined });
			if (delayMs === undefined) {
				const last = this.#lines.join('\n');
				print(
					`${name} has ended 10 times within a minute, now ${how}, and stays down. Its last lines:\n${last}`,
				);
				return;
			}
			print(`ended ${how}, starts again${delayMs === 0 ? '' : ` in ${delayMs / 1_000} s`}`);
			await setTimeout(delayMs, undefined, { signal }).catch(() => {});
		}
	}

	/** Lets running calls end, and ends the process. */
	async stop(): Promise<void> {
		this.#stopped.abort();
		await this.#child?.stop('SIGTERM', this.#options.request().stopMs);
	}

	kill(): void {
		this.#child?.kill();
	}

	async #runOnce(variables: NodeJS.ProcessEnv) {
		const { entry, request, print, onRunning } = this.#options;
		const log = new LogView((text) => {
			const line = text.trimEnd();
			this.#lines.push(line);
			this.#lines.splice(0, this.#lines.length - LINES_KEPT);
			print(line);
		});
		let hasRun = false;
		this.#child = new AppChild<MemberMessage>({
			entry,
			request: request(),
			variables,
			onMessage: (message) => {
				hasRun = true;
				onRunning(message);
			},
			onErrorOutput: (text) => log.push(text),
		});
		const ended = await this.#child.ended;
		log.end();
		return { ...ended, hasRun };
	}
}
