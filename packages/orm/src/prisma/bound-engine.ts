import { Branch } from 'flotilla/internal';
import type { PgPool } from '../pg/pool.ts';
import { poolOfRequest } from './adapter.ts';

/** The methods of Prisma's engine that run statements. */
export interface Engine {
	request(...args: unknown[]): Promise<unknown>;
	requestBatch(...args: unknown[]): Promise<unknown>;
	transaction(...args: unknown[]): Promise<unknown>;
}

/**
 * The shared engine, with its compiler and its cache of plans, for one handle. It runs one request after another, because
 * Prisma opens a transaction for each nested write, and savepoints cannot overlap. Each is a branch for the same reason.
 * No request waits for code of its caller.
 */
export class BoundEngine implements Engine {
	readonly #shared: Engine;
	readonly #pool: PgPool;
	#last: Promise<unknown> = Promise.resolve();

	constructor(shared: Engine, pool: PgPool) {
		this.#shared = shared;
		this.#pool = pool;
	}

	request(...args: unknown[]): Promise<unknown> {
		return this.#enqueue(() => new Branch().run(() => this.#shared.request(...args)));
	}

	requestBatch(...args: unknown[]): Promise<unknown> {
		return this.#enqueue(() => new Branch().run(() => this.#shared.requestBatch(...args)));
	}

	transaction(...args: unknown[]): Promise<unknown> {
		return this.#enqueue(() => this.#shared.transaction(...args));
	}

	/** `$connect` does nothing. */
	async start(): Promise<void> {}

	/** `$disconnect` does nothing, because other transactions use the engine. */
	async stop(): Promise<void> {}

	#enqueue(work: () => Promise<unknown>): Promise<unknown> {
		const run = (): Promise<unknown> => poolOfRequest.run(this.#pool, work);
		this.#last = this.#last.then(run, run);
		return this.#last;
	}
}
