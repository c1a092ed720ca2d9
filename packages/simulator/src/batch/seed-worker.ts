import { Worker } from 'node:worker_threads';
import { isDebugged, notifyWorkersOfDebugger } from '../drive/debugger.ts';
import { limits } from '../limits.ts';
import type { Request, WorkerReply } from './messages.ts';
import { watchWorker } from './watchdog.ts';

/** The worker thread ended before it replied. */
export interface Lost {
	readonly kind: 'lost';
	readonly how: 'hung' | 'ended' | 'closed';
	/** The reason, in words. */
	readonly message: string;
}

export interface SeedWorkerOptions {
	readonly hangAfterMs: number;
	readonly output: (text: string) => void;
}

/** This file and the entry point are either both compiled or both TypeScript. */
const entry = new URL(
	import.meta.url.endsWith('.ts') ? './worker.ts' : './worker.js',
	import.meta.url,
);

/**
 * A slot with at most one worker thread. Starts the thread on demand, and replaces it when it was
 * lost or has grown too large: Node never frees modules and their data, but it frees threads.
 */
export class SeedWorker {
	readonly #options: SeedWorkerOptions;
	#worker: Worker | undefined;
	#abandon: ((lost: Lost) => void) | undefined;

	constructor(options: SeedWorkerOptions) {
		this.#options = options;
	}

	/** Sends a request. Do not call it again before it resolves. Never rejects. */
	async ask(request: Request): Promise<WorkerReply | Lost> {
		this.#worker ??= this.#start();
		const result = await this.#respond(this.#worker, request);
		if (result.kind === 'lost' || result.heapBytes > limits.workerHeapBytes) await this.#end();
		return result;
	}

	/** Ends the thread. A pending request is lost. */
	async close(): Promise<void> {
		this.#abandon?.({ kind: 'lost', how: 'closed', message: 'the batch was stopped' });
		await this.#end();
	}

	#start(): Worker {
		notifyWorkersOfDebugger();
		// A portable compile cache has one entry for each file. The usual one has an entry for each URL,
		// and so for each incarnation.
		const env = { ...process.env, NODE_COMPILE_CACHE_PORTABLE: '1' };
		// The thread inherits the conditions and other flags of this process.
		const worker = new Worker(entry, { env, stdout: true, stderr: true });
		for (const stream of [worker.stdout, worker.stderr]) {
			stream.setEncoding('utf8').on('data', this.#options.output);
		}
		// A thread that ends between two requests is replaced at the next one.
		worker.on('error', () => this.#forget(worker));
		worker.on('exit', () => this.#forget(worker));
		return worker;
	}

	#forget(worker: Worker): void {
		if (this.#worker === worker) this.#worker = undefined;
	}

	#respond(worker: Worker, request: Request): Promise<WorkerReply | Lost> {
		return new Promise((resolve) => {
			const { hangAfterMs } = this.#options;
			const settle = (result: WorkerReply | Lost): void => {
				unwatch?.();
				worker.off('message', settle).off('error', failed).off('exit', ended);
				this.#abandon = undefined;
				resolve(result);
			};
			const failed = (error: unknown): void => {
				const { stack, message } = error as Error;
				settle({ kind: 'lost', how: 'ended', message: stack ?? message });
			};
			const ended = (code: number): void => {
				const message = `the worker thread ended with exit code ${code}`;
				settle({ kind: 'lost', how: 'ended', message });
			};
			const hung = (): void => {
				const message = `the worker thread did not respond in ${hangAfterMs} ms of computing or waiting`;
				settle({ kind: 'lost', how: 'hung', message });
			};
			const unwatch = isDebugged() ? undefined : watchWorker(worker, hangAfterMs, hung);
			this.#abandon = settle;
			worker.on('message', settle).on('error', failed).on('exit', ended);
			worker.postMessage(request);
		});
	}

	async #end(): Promise<void> {
		const worker = this.#worker;
		this.#worker = undefined;
		await worker?.terminate();
	}
}
