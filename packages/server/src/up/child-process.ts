import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { extname } from 'node:path';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { byteLinesOf } from '../lines.ts';

/**
 * How long to wait for the last output: a process that the child started may keep the pipe open.
 */
const LAST_LINES_MS = 500;

/** The descriptor of the pipe for `sendBlocking`. */
const BLOCKING_PIPE = 4;

export interface ChildOptions<Message> {
	/** The entry point without its extension: `new URL('./child', import.meta.url)`. */
	readonly entry: URL;
	/** The first argument of the child, as JSON. */
	readonly request: object;
	/** Changes of its environment. Unlike arguments, other users cannot read them. */
	readonly variables?: NodeJS.ProcessEnv;
	/** Whether to drop its standard output. By default, it shares that of this process. */
	readonly ignoresOutput?: boolean;
	/** Receives what it sends with `process.send` or `sendBlocking`. */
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

	constructor(options: ChildOptions<Message>) {
		const { entry, request, variables, ignoresOutput, onMessage, onErrorOutput } = options;
		// This file and the entry point are either both compiled or both TypeScript.
		const module = `${fileURLToPath(entry)}${extname(import.meta.url)}`;
		const child = fork(module, [JSON.stringify(request)], {
			env: { ...process.env, ...variables },
			stdio: ['ignore', ignoresOutput ? 'ignore' : 'inherit', 'pipe', 'ipc', 'pipe'],
			// Ctrl-C in a terminal then reaches only this process, which asks the child once. A child that is asked twice
			// drops its calls.
			detached: true,
			windowsHide: true,
		});
		this.#process = child;
		child.on('message', (message) => onMessage(message as Message));
		child.stderr?.setEncoding('utf8').on('data', onErrorOutput);
		this.ended = this.#end(receiveBlocking(child.stdio[BLOCKING_PIPE] as Readable, onMessage));
	}

	/**
	 * Sends the signal once, and kills the child if it has not stopped after `lateMs`. Resolves when the child
	 * has ended.
	 */
	async stop(signal: NodeJS.Signals, lateMs: number): Promise<void> {
		// On Windows, each signal kills. A child also stops when its channel closes: see `endAfterParent`.
		const isAsked = process.platform === 'win32' && signal !== 'SIGKILL' && this.#process.connected;
		if (isAsked) this.#process.disconnect();
		else this.#process.kill(signal);
		const late = setTimeout(() => this.kill(), lateMs);
		await this.ended;
		clearTimeout(late);
	}

	/** Sends a message to its `process.on('message')`. A child that has ended misses it, which `ended` reports. */
	send(message: string): void {
		this.#process.send(message, () => {});
	}

	kill(): void {
		this.#process.kill('SIGKILL');
	}

	async #end(received: Promise<void>): Promise<Ended> {
		const closed = Promise.all([once(this.#process, 'close'), received]);
		const [code, signal] = (await once(this.#process, 'exit')) as [number | null, NodeJS.Signals];
		const late = AbortSignal.timeout(LAST_LINES_MS);
		await Promise.race([closed, once(late, 'abort')]);
		return { code, signal };
	}
}

/**
 * Sends a message from an `AppChild` to its parent, and blocks while the parent does not read. `process.send` would queue
 * the message then, and lose it when the process exits.
 */
export function sendBlocking(message: object): void {
	try {
		writeSync(BLOCKING_PIPE, `${JSON.stringify(message)}\n`);
	} catch (error) {
		// The parent has ended, and this process is about to.
		if ((error as NodeJS.ErrnoException).code !== 'EPIPE') throw error;
	}
}

async function receiveBlocking<Message>(
	pipe: Readable,
	onMessage: (message: Message) => void,
): Promise<void> {
	for await (const line of byteLinesOf(pipe)) {
		const text = line.toString();
		// A child that was killed may have written half a message.
		if (text.endsWith('\n')) onMessage(JSON.parse(text));
	}
}
