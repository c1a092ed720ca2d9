import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * How long to wait for the last output: a process that the child started may keep the pipe open.
 */
const LAST_LINES_MS = 500;

export interface ChildOptions<Message> {
	/** The entry point without its extension: `new URL('./child', import.meta.url)`. */
	readonly entry: URL;
	/** The first argument of the child, as JSON. */
	readonly request: object;
	/** Changes of its environment. Unlike arguments, other users cannot read them. */
	readonly variables?: NodeJS.ProcessEnv;
	readonly onMessage: (message: Message) => void;
	/** Receives its standard error. */
	readonly onErrorOutput: (text: string) => void;
}

/** How a child has ended. */
export interface Ended {
	readonly code: number | null;
	readonly signal: NodeJS.Signals | null;
}

/** A child process that runs an app. */
export class AppChild<Message> {
	readonly ended: Promise<Ended>;
	readonly #process: ChildProcess;

	constructor({ entry, request, variables, onMessage, onErrorOutput }: ChildOptions<Message>) {
		// This file and the entry point are either both compiled or both TypeScript.
		const module = `${fileURLToPath(entry)}${extname(import.meta.url)}`;
		const child = fork(module, [JSON.stringify(request)], {
			env: { ...process.env, ...variables },
			stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
			// Ctrl-C in a terminal then reaches only this process, which asks the child once. A child that is asked twice
			// drops its calls.
			detached: true,
		});
		this.#process = child;
		child.on('message', (message) => onMessage(message as Message));
		child.stderr?.setEncoding('utf8').on('data', onErrorOutput);
		this.ended = this.#end();
	}

	/**
	 * Sends the signal once, and kills the child if it has not stopped after `lateMs`. Resolves when the child
	 * has ended.
	 */
	async stop(signal: NodeJS.Signals, lateMs: number): Promise<void> {
		this.#process.kill(signal);
		const late = setTimeout(() => this.kill(), lateMs);
		await this.ended;
		clearTimeout(late);
	}

	kill(): void {
		this.#process.kill('SIGKILL');
	}

	async #end(): Promise<Ended> {
		const closed = once(this.#process, 'close');
		const [code, signal] = (await once(this.#process, 'exit')) as [number | null, NodeJS.Signals];
		const late = AbortSignal.timeout(LAST_LINES_MS);
		await Promise.race([closed, once(late, 'abort')]);
		return { code, signal };
	}
}
