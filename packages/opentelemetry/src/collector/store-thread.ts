import { existsSync } from 'node:fs';
import { extname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { type DiskLock, nodeHost } from 'flotilla/engine';
import { isErrorCode } from 'flotilla/internal';
import { limits } from '../limits.ts';
import type { Input, Output, QueryName, Store } from '../queries.ts';
import type { StoreFile } from '../store/sqlite-store.ts';
import type { Methods, Reply } from '../store/worker.ts';

export interface ThreadOptions extends Pick<StoreFile, 'readOnly' | 'webhook'> {
	readonly directory: string;
	readonly warn?: ((warning: string) => void) | undefined;
}

const entry = new URL(`../store/worker${extname(import.meta.filename)}`, import.meta.url);
/** In a checkout, the thread imports the sources of other packages too. */
const execArgv = entry.pathname.endsWith('.ts') ? ['--conditions=flotilla-src'] : [];

/** Runs a store on a worker thread, so that no service waits for its disk. The next request replaces a thread that has ended. */
export class StoreThread implements AsyncDisposable {
	readonly store: Store = {
		map: this.#query('map'),
		traces: this.#query('traces'),
		trace: this.#query('trace'),
		logs: this.#query('logs'),
		operations: this.#query('operations'),
		history: this.#query('history'),
		metrics: this.#query('metrics'),
		metric: this.#query('metric'),
		processes: this.#query('processes'),
		runs: this.#query('runs'),
		marks: this.#query('marks'),
		slos: this.#query('slos'),
		alerts: this.#query('alerts'),
		status: this.#query('status'),
		mark: async (mark) => void (await this.call('mark', mark)),
	};
	readonly #file: StoreFile;
	readonly #warn: ThreadOptions['warn'];
	readonly #lock: DiskLock | undefined;
	readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
	#worker: Worker | undefined;
	#lastId = 0;
	#searches = 0;
	#isClosed = false;

	private constructor(file: StoreFile, warn: ThreadOptions['warn'], lock?: DiskLock) {
		this.#file = file;
		this.#warn = warn;
		this.#lock = lock;
	}

	/** @throws {FlotillaError} `FLOTILLA_LOCKED`, `FLOTILLA_DISK_DENIED`; `FLOTILLA_CONFIGURATION` if there is nothing to read. */
	static async open({ directory, readOnly, webhook, warn }: ThreadOptions): Promise<StoreThread> {
		const file = { path: join(directory, 'telemetry.db'), readOnly, webhook };
		if (readOnly) {
			if (existsSync(file.path)) return new StoreThread(file, warn);
			throw new FlotillaError(
				'FLOTILLA_CONFIGURATION',
				`The directory ${directory} has no telemetry.`,
			);
		}
		const { disk } = nodeHost();
		try {
			await disk.makeDirectory(directory);
			await disk.protectDirectory(directory, 'lock');
			return new StoreThread(file, warn, await disk.lock(join(directory, 'lock')));
		} catch (error) {
			// A failure of the disk has a cause. A shared directory has none, and the console would trust a token in it.
			const isShared = isFlotillaError(error, 'FLOTILLA_DISK_DENIED') && error.cause === undefined;
			if (isShared || isFlotillaError(error, 'FLOTILLA_LOCKED')) throw error;
			return new StoreThread({ ...file, unusable: (error as Error).message }, warn);
		}
	}

	async call<Name extends keyof Methods>(
		method: Name,
		...values: Parameters<Methods[Name]>
	): Promise<unknown> {
		if (this.#isClosed) throw this.#unavailable('it is closed');
		this.#worker ??= this.#start();
		const result = Promise.withResolvers();
		this.#worker.postMessage([++this.#lastId, method, values]);
		this.#waiting.set(this.#lastId, result);
		return result.promise;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		const closing = this.#worker && this.call('close').catch(() => {});
		this.#isClosed = true;
		await closing;
		await this.#worker?.terminate();
		await this.#lock?.release();
	}

	#query<Name extends QueryName>(name: Name): (input: Input<Name>) => Promise<Output<Name>> {
		return async (input) => {
			if (this.#searches >= limits.searches) {
				throw new FlotillaError(
					'FLOTILLA_OVERLOADED',
					`${limits.searches} searches of telemetry are in progress.`,
				);
			}
			this.#searches++;
			return (await this.call('ask', name, input).finally(() => this.#searches--)) as Output<Name>;
		};
	}

	#start(): Worker {
		// Flags such as --import and --input-type are meant for the app.
		const worker = new Worker(entry, { workerData: this.#file, execArgv });
		let reason = 'its thread has ended';
		worker.on('message', (reply: Reply) => this.#settle(reply));
		worker.on('error', (error: Error) => {
			reason = error.message;
		});
		worker.on('exit', () => {
			this.#worker = undefined;
			for (const { reject } of this.#waiting.values()) reject(this.#unavailable(reason));
			this.#waiting.clear();
		});
		return worker;
	}

	#settle(reply: Reply): void {
		if ('warning' in reply) {
			this.#warn?.(reply.warning);
			return;
		}
		const result = this.#waiting.get(reply.id);
		this.#waiting.delete(reply.id);
		if ('value' in reply) result?.resolve(reply.value);
		else {
			const code = String(reply.code);
			result?.reject(
				new FlotillaError(isErrorCode(code) ? code : 'FLOTILLA_HANDLER_FAILED', reply.error),
			);
		}
	}

	#unavailable(reason: string): FlotillaError {
		return new FlotillaError(
			'FLOTILLA_UNAVAILABLE',
			`The store ${this.#file.path} does not respond: ${reason}.`,
		);
	}
}
