import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { LaneKind } from './fair-shares.ts';
import type { ServerConnection } from './server-connection.ts';

export interface PoolSize {
	/** The maximum number of connections for transactions. Notifications use one more. */
	readonly connectionsMax: number;
	/** The limit `queuedTransactions`. */
	readonly queuedMax: number;
}

/** The methods of `ConnectionPool` for its users. */
export type Connections = Pick<
	ConnectionPool,
	'isExhausted' | 'acquireIdle' | 'acquire' | 'use' | 'release'
>;

/** The connections of one service, which it may share with others. */
export interface ServicePool {
	/** Returns the connections for one kind of work. Among services that share them, each lane has its own share. */
	lane(kind: LaneKind): Connections;
	/** Like `use`, for work that may wait for anything. It never waits for the work of other services. */
	hold<R>(work: (connection: ServerConnection) => Promise<R>): Promise<R>;
	close(): Promise<void>;
}

/** A pool of up to `connectionsMax` connections, opened on demand, each with one user at a time. */
export class ConnectionPool implements ServicePool {
	readonly #database: string;
	readonly #open: () => Promise<ServerConnection>;
	readonly #onRoom: (() => void) | undefined;
	readonly #connectionsMax: number;
	readonly #queuedMax: number;
	/** A stack, because the connection that was released last has the most prepared statements. */
	#idle: ServerConnection[] = [];
	readonly #waiting: PromiseWithResolvers<ServerConnection>[] = [];
	readonly #opening: Set<Promise<void>> = new Set();
	/** The number of connections: idle, in use, or being opened. */
	#count = 0;
	#isClosed = false;

	/**
	 * @param database The name for error messages.
	 * @param onRoom Called when a released connection has become idle, or has ended.
	 */
	constructor(
		database: string,
		{ connectionsMax, queuedMax }: PoolSize,
		open: () => Promise<ServerConnection>,
		onRoom?: () => void,
	) {
		this.#onRoom = onRoom;
		this.#database = database;
		this.#connectionsMax = connectionsMax;
		this.#open = open;
		this.#queuedMax = queuedMax;
	}

	/** Whether a further user would have to wait for another one. */
	get isExhausted(): boolean {
		return this.#idle.length === 0 && this.#count >= this.#connectionsMax;
	}

	get hasIdle(): boolean {
		return this.#idle.length > 0;
	}

	lane(): Connections {
		return this;
	}

	hold<R>(work: (connection: ServerConnection) => Promise<R>): Promise<R> {
		return this.use(work);
	}

	/** Gives up the connection that has been idle longest. */
	surrender(): ServerConnection | undefined {
		if (this.hasIdle) this.#count -= 1;
		return this.#idle.shift();
	}

	/** Acquires a connection if that needs no wait. */
	acquireIdle(): ServerConnection | undefined {
		return this.#idle.pop();
	}

	/** Rejects with `FLOTILLA_OVERLOADED`, or with the error of opening a connection. */
	acquire(): Promise<ServerConnection> {
		const idle = this.acquireIdle();
		if (idle !== undefined) return Promise.resolve(idle);
		if (this.#waiting.length >= this.#queuedMax) {
			return Promise.reject(overloaded(this.#database, this.#queuedMax));
		}
		const waiting = Promise.withResolvers<ServerConnection>();
		this.#waiting.push(waiting);
		this.#openForWaiting();
		return waiting.promise;
	}

	/** Acquires a connection for the duration of `work`. */
	async use<R>(work: (connection: ServerConnection) => Promise<R>): Promise<R> {
		const connection = this.acquireIdle() ?? (await this.acquire());
		try {
			return await work(connection);
		} finally {
			this.release(connection);
		}
	}

	/** Call it once for each acquired connection. */
	release(connection: ServerConnection): void {
		if (this.#isClosed) void connection.close();
		else if (connection.isLost) {
			this.#count -= 1;
			this.#openForWaiting();
		} else if (this.#waiting.length === 0) this.#idle.push(connection);
		else {
			this.#waiting.shift()?.resolve(connection);
			return;
		}
		this.#onRoom?.();
	}

	/** Closes all connections; those in use when they are released. */
	async close(): Promise<void> {
		while (this.#opening.size > 0) await Promise.all(this.#opening);
		this.#isClosed = true;
		const idle = this.#idle;
		this.#idle = [];
		await Promise.all(idle.map((connection) => connection.close()));
	}

	#openForWaiting(): void {
		if (this.#waiting.length <= this.#opening.size || this.#count >= this.#connectionsMax) return;
		this.#count += 1;
		const opening = this.#openOne().then((crowded) => {
			this.#opening.delete(opening);
			// The transaction waits for a connection in use. The next one that comes asks the server again.
			if (crowded && this.#count > this.#opening.size) return;
			if (crowded) this.#waiting.shift()?.reject(crowded);
			this.#openForWaiting();
		});
		this.#opening.add(opening);
	}

	/** Returns the error of a server that has no room for another connection. */
	async #openOne(): Promise<FlotillaError | undefined> {
		try {
			const connection = await this.#open();
			connection.onLost(() => this.#forget(connection));
			this.release(connection);
		} catch (error) {
			this.#count -= 1;
			if (isCrowded(error)) return error;
			// A failed connection attempt fails only one transaction.
			this.#waiting.shift()?.reject(error);
		}
		return undefined;
	}

	/** Forgets a lost connection. If it is in use, its release updates the count. */
	#forget(connection: ServerConnection): void {
		if (!this.#idle.includes(connection)) return;
		this.#idle = this.#idle.filter((other) => other !== connection);
		this.#count -= 1;
	}
}

/** Whether a server has no room for another connection. */
export function isCrowded(error: unknown): error is FlotillaError {
	return isFlotillaError(error) && error.details.isCrowded === true;
}

/** The error when too many transactions wait. */
export function overloaded(database: string, queued: number): FlotillaError {
	const message = `${queued} transactions already wait for database ${database} (limit 'queuedTransactions').`;
	return new FlotillaError('FLOTILLA_OVERLOADED', message);
}
