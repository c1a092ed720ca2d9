import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import type { Dialect, SqlResult, SqlSession, SqlStatement } from '../../host/database.ts';
import { descriptionOf } from '../../sql/describe.ts';
import { databaseLimits } from '../limits.ts';
import type { ExternalAwaitDetector } from '../session/external-await.ts';
import type { RunOutcome } from '../session/session-run.ts';
import { rejectUnportableValues } from '../statements/portable-statement.ts';
import { sql } from '../statements/sql.ts';
import { type Connections, overloaded } from './connection-pool.ts';
import { failed } from './group/group-verdicts.ts';
import type { ServerConnection, TransactionStart } from './server-connection.ts';
import { ServerTransaction } from './server-transaction.ts';

/** Snapshots that share a connection. */
const sharedMax = 8;
/** Snapshots that share a connection and have no response for this long, beyond a round trip, are too slow for that. */
const stalledMs = 25;
/** How long each snapshot then gets its own connection. */
const unsharedMs = 1_000;
/** How many snapshots with one statement in a row make their kind count as simple again. */
const simpleRunsToForget = 16;

/** Such a statement makes no sense as a snapshot by itself. */
const PREPARES_LATER_ONES = ['declare', 'set', 'savepoint'];

export interface SnapshotQueueParts {
	/** The name for error messages. */
	readonly database: string;
	readonly dialect: Dialect;
	readonly pool: Connections;
	readonly detector: ExternalAwaitDetector;
	/** The limit `queuedTransactions`. */
	readonly queuedMax: number;
	readonly clock: Pick<Clock, 'monotonicMs' | 'defer' | 'setTimer'>;
	/** The size of the pool. */
	readonly connectionsMax: number;
	/** Gets the duration of some round trips. */
	readonly measured: (ms: number) => void;
	readonly roundTripMs: () => number;
}

interface Snapshot {
	readonly work: (session: SqlSession) => Promise<unknown>;
	readonly start: TransactionStart;
	/** `undefined` asks for a transaction on its own connection. */
	readonly resolve: (outcome: RunOutcome<unknown> | undefined) => void;
	/** Whether it runs again on its own connection, while its first run still waits for a response. */
	isSeparated: boolean;
}

/** The snapshots that share a connection. */
interface Packet {
	readonly connection: ServerConnection;
	readonly snapshots: readonly Snapshot[];
	readonly startMs: number;
	/** How many of them have not ended. */
	running: number;
	/** Fires when they are stalled. */
	timer: Timer | undefined;
}

/**
 * Runs snapshots. Most have one statement, which needs neither BEGIN nor COMMIT, and those of one turn share a connection
 * and a packet. A function that turns out to have a second statement runs again in a transaction.
 *
 * A server that does not respond gets no more snapshots than connections: the others may be cancelled while they wait.
 */
export class SnapshotQueue {
	readonly #parts: SnapshotQueueParts;
	readonly #waiting: Snapshot[] = [];
	/** The first statements of snapshots that had more, and how many runs without more it takes to forget that. */
	readonly #continued = new WeakMap<SqlStatement['strings'], number>();
	#isStarting = false;
	#inFlight = 0;
	/** How many snapshots may be in flight beyond one for each connection. It grows with each response while others wait. */
	#credit = 0;
	#unsharedUntilMs = -Infinity;

	constructor(parts: SnapshotQueueParts) {
		this.#parts = parts;
	}

	/** Rejects with `FLOTILLA_OVERLOADED`, or with the error of opening a connection. */
	async run(work: Snapshot['work'], start: TransactionStart): Promise<RunOutcome<unknown>> {
		const { database, queuedMax } = this.#parts;
		if (this.#waiting.length >= queuedMax) throw overloaded(database, queuedMax);
		const { promise, resolve } = Promise.withResolvers<RunOutcome<unknown> | undefined>();
		const snapshot: Snapshot = { work, start, resolve, isSeparated: false };
		this.#waiting.push(snapshot);
		this.#plan();
		return (await promise) ?? this.#rerun(snapshot);
	}

	async #rerun({ work, start }: Snapshot): Promise<RunOutcome<unknown>> {
		const { pool, clock } = this.#parts;
		for (let mayReconnect = true; ; mayReconnect = false) {
			const startMs = clock.monotonicMs();
			const own = await pool.use((connection) => this.#inTransaction(connection, work, start));
			const wasIdleLost =
				own.neverBegan && clock.monotonicMs() - startMs < databaseLimits.closedConnectionMs;
			if (!wasIdleLost || !mayReconnect) return own.outcome;
		}
	}

	get #room(): number {
		return Math.max(this.#parts.connectionsMax + this.#credit - this.#inFlight, 0);
	}

	#plan(): void {
		if (this.#waiting.length === 0) this.#credit = Math.min(this.#credit, this.#inFlight);
		if (this.#isStarting || this.#waiting.length === 0 || this.#room === 0) return;
		this.#isStarting = true;
		this.#parts.clock.defer(this.#start);
	}

	readonly #start = (): void => {
		const connection = this.#parts.pool.acquireIdle();
		if (connection === undefined) void this.#startWhenConnected();
		else this.#startOn(connection);
	};

	async #startWhenConnected(): Promise<void> {
		const count = this.#waiting.length;
		const connection = await this.#parts.pool.acquire().catch((error: unknown) => {
			for (const { resolve } of this.#waiting.splice(0, count)) resolve(failed(error));
		});
		if (connection !== undefined) return this.#startOn(connection);
		this.#isStarting = false;
		this.#plan();
	}

	#startOn(connection: ServerConnection): void {
		const startMs = this.#parts.clock.monotonicMs();
		const size = startMs < this.#unsharedUntilMs ? 1 : Math.min(sharedMax, this.#room);
		const snapshots = this.#waiting.splice(0, size);
		this.#inFlight += snapshots.length;
		this.#isStarting = false;
		this.#plan();
		const packet: Packet = {
			connection,
			snapshots,
			startMs,
			running: snapshots.length,
			timer: undefined,
		};
		if (snapshots.length === 0) this.#release(packet);
		if (snapshots.length > 1) this.#watch(packet);
		for (const snapshot of snapshots) void this.#runSimple(packet, snapshot);
	}

	#watch(packet: Packet): void {
		const { clock, roundTripMs } = this.#parts;
		const check = (): void => clock.defer(() => void this.#separate(packet));
		packet.timer = clock.setTimer(stalledMs + roundTripMs(), check);
	}

	/** @param outcome `undefined` if it needs a transaction. */
	#ended(packet: Packet, snapshot: Snapshot, outcome: RunOutcome<unknown> | undefined): void {
		const wasIdleLost =
			packet.connection.isLost &&
			outcome?.type === 'threw' &&
			this.#parts.clock.monotonicMs() - packet.startMs < databaseLimits.closedConnectionMs;
		snapshot.resolve(wasIdleLost ? undefined : outcome);
		if (--packet.running === 0) this.#release(packet);
	}

	#release({ connection, snapshots, timer }: Packet): void {
		const { pool, connectionsMax } = this.#parts;
		timer?.cancel();
		pool.release(connection);
		this.#inFlight -= snapshots.length;
		this.#credit = Math.min(this.#credit + snapshots.length, connectionsMax * sharedMax);
		this.#plan();
	}

	/**
	 * Runs stalled snapshots again, each on its own connection: their responses come together, so any may be the slow one.
	 * It first checks that the server responds at all.
	 */
	async #separate(packet: Packet): Promise<void> {
		const { pool, clock } = this.#parts;
		if (packet.running === 0) return;
		this.#unsharedUntilMs = clock.monotonicMs() + unsharedMs;
		try {
			await pool.use((connection) =>
				connection.execute(sql`select 1`, { readOnly: true, endsAtOnce: true, losses: 0 }),
			);
			// This changes nothing for those that have ended.
			for (const snapshot of packet.snapshots) {
				snapshot.isSeparated = true;
				snapshot.resolve(undefined);
			}
		} catch {
			// They keep waiting for their responses.
		}
	}

	async #runSimple(packet: Packet, snapshot: Snapshot): Promise<void> {
		const { dialect, detector, clock, measured } = this.#parts;
		const { connection, snapshots, startMs } = packet;
		const { work, start } = snapshot;
		// Only then may it open a transaction on the connection.
		const isAlone = snapshots.length === 1;
		let first: SqlStatement['strings'] | undefined;
		let transaction: ServerTransaction | undefined;
		let isInterrupted = false;
		const execute = (statement: SqlStatement): Promise<SqlResult> => {
			const isFirst = first === undefined;
			first ??= statement.strings;
			if (!isFirst || PREPARES_LATER_ONES.includes(descriptionOf(first, dialect).verb))
				this.#continued.set(first, simpleRunsToForget);
			if (isFirst && isAlone && this.#continued.has(first))
				transaction = new ServerTransaction(connection, start);
			if (transaction !== undefined) return transaction.execute(statement);
			isInterrupted = this.#continued.has(first);
			if (isInterrupted) throw interruption;
			rejectUnportableValues(statement);
			const result = connection.execute(statement, atOnce(start));
			return isAlone
				? result
				: result.then((rows) => (snapshot.isSeparated ? Promise.reject(interruption) : rows));
		};
		const ran = await detector.run(execute, work, () => void transaction?.commit());
		if (transaction !== undefined) {
			this.#count(first);
			return this.#ended(packet, snapshot, await transaction.end(ran));
		}
		const hasRead = !isInterrupted && first !== undefined && ran.type === 'returned';
		if (hasRead) measured(clock.monotonicMs() - startMs);
		this.#ended(packet, snapshot, isInterrupted ? undefined : ran);
	}

	async #inTransaction(
		connection: ServerConnection,
		work: Snapshot['work'],
		start: TransactionStart,
	): Promise<{ readonly outcome: RunOutcome<unknown>; readonly neverBegan: boolean }> {
		const transaction = new ServerTransaction(connection, start);
		let first: SqlStatement['strings'] | undefined;
		const execute = (statement: SqlStatement): Promise<SqlResult> => {
			if (first === undefined) first = statement.strings;
			else this.#continued.set(first, simpleRunsToForget);
			return transaction.execute(statement);
		};
		const ran = await this.#parts.detector.run(execute, work, () => void transaction.commit());
		this.#count(first);
		const outcome = await transaction.end(ran);
		return { outcome, neverBegan: outcome.type === 'threw' && transaction.neverBegan };
	}

	/** Counts a run in a transaction towards forgetting that its kind needs one. */
	#count(first: SqlStatement['strings'] | undefined): void {
		if (first === undefined) return;
		const left = (this.#continued.get(first) ?? 0) - 1;
		if (left > 0) this.#continued.set(first, left);
		else this.#continued.delete(first);
	}
}

function atOnce({ isolation, losses }: TransactionStart): TransactionStart {
	return { readOnly: true, isolation, losses, endsAtOnce: true };
}

/** Shared, because a stack trace would cost more than the run that it ends. */
const interruption = new FlotillaError(
	'FLOTILLA_DATABASE_CONTENTION',
	'A snapshot was interrupted, and runs again in a transaction.',
);
