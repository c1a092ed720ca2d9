import type { Request, WorkerReply } from './messages.ts';
import { type Lost, SeedWorker, type SeedWorkerOptions } from './seed-worker.ts';

interface Waiting {
	readonly request: Request;
	readonly resolve: (result: WorkerReply | Lost) => void;
}

/** A pool of worker threads. Requests start in order. */
export class WorkerPool {
	readonly #workers: readonly SeedWorker[];
	readonly #free: SeedWorker[];
	readonly #queue: Waiting[] = [];
	#closing: Promise<void> | undefined;

	constructor(jobs: number, options: SeedWorkerOptions) {
		this.#workers = Array.from({ length: jobs }, () => new SeedWorker(options));
		this.#free = [...this.#workers];
	}

	/** Sends a request to the next free worker. Never rejects. */
	ask(request: Request): Promise<WorkerReply | Lost> {
		return new Promise((resolve) => {
			this.#queue.push({ request, resolve });
			this.#next();
		});
	}

	/** Ends all threads. Pending requests are lost. */
	close(): Promise<void> {
		this.#closing ??= this.#close();
		return this.#closing;
	}

	#next(): void {
		if (this.#closing !== undefined) this.#rejectWaiting();
		if (this.#queue.length === 0) return;
		// The worker that was freed last has warm caches.
		const worker = this.#free.pop();
		if (worker === undefined) return;
		const { request, resolve } = this.#queue.shift() as Waiting;
		void worker.ask(request).then((result) => {
			this.#free.push(worker);
			resolve(result);
			this.#next();
		});
	}

	#rejectWaiting(): void {
		for (const { resolve } of this.#queue.splice(0)) {
			resolve({ kind: 'lost', how: 'closed', message: 'the batch was stopped' });
		}
	}

	async #close(): Promise<void> {
		this.#rejectWaiting();
		await Promise.all(this.#workers.map((worker) => worker.close()));
	}
}
