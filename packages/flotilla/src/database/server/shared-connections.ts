import type { Clock, Timer } from '../../host/clock.ts';
import {
	ConnectionPool,
	type Connections,
	isCrowded,
	overloaded,
	type PoolSize,
	type ServicePool,
} from './connection-pool.ts';
import { FairShares, type Lane } from './fair-shares.ts';
import type { ServerConnection } from './server-connection.ts';

/** How long the services make do with the connections that they have, after the server had no room for another. */
const CROWDED_MS = 1_000;

/** After so many refusals of the server, a request stops waiting. Those in use may be waiting for it. */
const REFUSALS_MAX = 3;

/** The part of one service in shared connections. */
export interface SharedPool {
	readonly connections: SharedConnections;
	/**
	 * Makes an idle connection of another service one of its own: no setting, prepared statement or other state of the session
	 * remains. Resolves with `false`, or rejects, if it cannot.
	 */
	readonly adopt: (connection: ServerConnection) => Promise<boolean>;
}

interface ConnectionSource extends Pick<SharedPool, 'adopt'> {
	/** Opens a connection. Rejects with the errors of `Database`. */
	readonly connect: () => Promise<ServerConnection>;
}

/**
 * The connections that the services of a process share. A connection stays with its service, and so keeps its prepared
 * statements, until all are open and another service needs one.
 */
export class SharedConnections {
	readonly #connectionsMax: number;
	readonly #clock: Pick<Clock, 'setTimer'>;
	readonly #shares: FairShares;
	readonly #isHardLimit: boolean;
	/** For each pool, the value of `#releases` when it last got an idle connection. */
	readonly #pools = new Map<ConnectionPool, number>();
	#releases = 0;
	#open: ServerConnection[] = [];
	#opening = 0;
	/** Exclusive transactions may wait for each other in any number, so each may open a connection beyond the limit. */
	#exclusives = 0;
	/** Set while the server is full, with the number of connections that it has granted. */
	#crowded: { readonly size: number; readonly timer: Timer } | undefined;
	#changed: PromiseWithResolvers<void> | undefined;

	/** @param options.isHardLimit Whether exclusive transactions keep the limit too. They must not wait for each other then. */
	constructor(
		connectionsMax: number,
		clock: Pick<Clock, 'setTimer'>,
		{ isHardLimit = false }: { readonly isHardLimit?: boolean } = {},
	) {
		this.#isHardLimit = isHardLimit;
		this.#connectionsMax = connectionsMax;
		this.#clock = clock;
		this.#shares = new FairShares(connectionsMax);
	}

	/** Returns a pool of one service. @param database The name for error messages. */
	poolOf(database: string, size: PoolSize, source: ConnectionSource): ServicePool {
		const obtain = () => this.#obtain(source);
		const pool: ConnectionPool = new ConnectionPool(database, size, obtain, () => {
			if (this.#pools.has(pool)) this.#pools.set(pool, ++this.#releases);
			this.#wake();
		});
		this.#pools.set(pool, 0);
		const parts = { database, pool, shares: this.#shares, queuedMax: size.queuedMax };
		const exclusive = this.#isHardLimit && new SharedLane(parts, this.#shares.lane('ordinary', 1));
		return {
			lane: (kind) => new SharedLane(parts, this.#shares.lane(kind, size.connectionsMax)),
			hold: (work) => (exclusive ? exclusive.use(work) : this.#hold(pool, work)),
			close: async () => {
				await pool.close();
				this.#pools.delete(pool);
				if (this.#pools.size === 0) this.#crowded?.timer.cancel();
				this.#wake();
			},
		};
	}

	async #hold<R>(
		pool: ConnectionPool,
		work: (connection: ServerConnection) => Promise<R>,
	): Promise<R> {
		this.#exclusives++;
		try {
			return await pool.use(work);
		} finally {
			this.#exclusives--;
			this.#trim();
		}
	}

	get #count(): number {
		this.#open = this.#open.filter(({ isLost }) => !isLost);
		return this.#open.length + this.#opening;
	}

	async #obtain({ connect, adopt }: ConnectionSource): Promise<ServerConnection> {
		for (let refusals = 0; ;) {
			const count = this.#count;
			const idle = count < (this.#crowded?.size ?? this.#connectionsMax) ? undefined : this.#idle();
			if (idle !== undefined) {
				if (await adopt(idle).catch(() => false)) return idle;
				await idle.close();
			} else if (count < (this.#crowded?.size ?? this.#connectionsMax + this.#exclusives)) {
				try {
					return await this.#connect(connect);
				} catch (error) {
					if (!isCrowded(error) || this.#count === 0 || ++refusals >= REFUSALS_MAX) throw error;
					this.#makeDo();
				}
			} else {
				this.#changed ??= Promise.withResolvers();
				await this.#changed.promise;
			}
		}
	}

	async #connect(connect: ConnectionSource['connect']): Promise<ServerConnection> {
		this.#opening++;
		try {
			const connection = await connect();
			this.#open.push(connection);
			return connection;
		} finally {
			this.#opening--;
			this.#wake();
		}
	}

	/** Takes an idle connection from the pool that has rested longest. */
	#idle(): ServerConnection | undefined {
		let [oldest, since]: [ConnectionPool | undefined, number] = [undefined, Infinity];
		for (const [pool, release] of this.#pools) {
			if (pool.hasIdle && release < since) [oldest, since] = [pool, release];
		}
		return oldest?.surrender();
	}

	#trim(): void {
		if (this.#count > this.#connectionsMax + this.#exclusives) void this.#idle()?.close();
	}

	/** Shares what the server has granted, so that the reserve exists there too. */
	#makeDo(): void {
		this.#crowded?.timer.cancel();
		const timer = this.#clock.setTimer(CROWDED_MS, () => {
			this.#crowded = undefined;
			this.#shares.resize(this.#connectionsMax);
			this.#wake();
		});
		this.#crowded = { size: this.#count, timer };
		this.#shares.resize(Math.min(this.#crowded.size, this.#connectionsMax));
	}

	#wake(): void {
		if (this.#open.length > this.#connectionsMax) this.#trim();
		this.#changed?.resolve();
		this.#changed = undefined;
	}
}

interface SharedLaneParts {
	readonly database: string;
	readonly pool: ConnectionPool;
	readonly shares: FairShares;
	readonly queuedMax: number;
}

/** The connections of a pool, as far as the share of a lane goes. */
class SharedLane implements Connections {
	readonly #parts: SharedLaneParts;
	readonly #lane: Lane;

	constructor(parts: SharedLaneParts, lane: Lane) {
		this.#parts = parts;
		this.#lane = lane;
	}

	get isExhausted(): boolean {
		return this.#parts.pool.isExhausted || !this.#parts.shares.admits(this.#lane);
	}

	acquireIdle(): ServerConnection | undefined {
		const { pool, shares } = this.#parts;
		return pool.hasIdle && shares.tryTake(this.#lane) ? pool.acquireIdle() : undefined;
	}

	async acquire(): Promise<ServerConnection> {
		const { database, pool, shares, queuedMax } = this.#parts;
		if (this.#lane.waiting.length >= queuedMax) throw overloaded(database, queuedMax);
		await new Promise<void>((resolve) => shares.take(this.#lane, resolve));
		try {
			return await pool.acquire();
		} catch (error) {
			shares.give(this.#lane);
			throw error;
		}
	}

	async use<R>(work: (connection: ServerConnection) => Promise<R>): Promise<R> {
		const connection = this.acquireIdle() ?? (await this.acquire());
		try {
			return await work(connection);
		} finally {
			this.release(connection);
		}
	}

	release(connection: ServerConnection): void {
		this.#parts.pool.release(connection);
		this.#parts.shares.give(this.#lane);
	}
}
