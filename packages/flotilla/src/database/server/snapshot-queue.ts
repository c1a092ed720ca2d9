import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { SqlResult, SqlSession, SqlStatement } from '../../host/database.ts';
import type { ExternalAwaitDetector } from '../external-await.ts';
import { databaseLimits } from '../limits.ts';
import { rejectUnportableValues } from '../portable-statement.ts';
import type { RunOutcome } from '../session-run.ts';
import { sql } from '../sql.ts';
import { type ConnectionPool, overloaded } from './connection-pool.ts';
import { failed } from './group-verdicts.ts';
import type { ServerConnection, TransactionStart } from './server-connection.ts';
import { ServerTransaction } from './server-transaction.ts';
import { needsTransaction } from './statement-traits.ts';

/** Snapshots that share a connection. */
const sharedMax = 8;
/** Snapshots that share a connection and have no response for this long, beyond a round trip, are too slow for that. */
const stalledMs = 25;
/** How long each snapshot then gets its own connection. */
const unsharedMs = 1_000;
/** How many snapshots with one statement in a row make their kind count as simple again. */
const simpleRunsToForget = 16;

export interface SnapshotQueueParts {
	/** The name for error messages. */
	readonly database: string;
	readonly pool: ConnectionPool;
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
		this.#parts.clock.defer(() => void this.#start());
	}

	async #start(): Promise<void> {
		const { pool, clock, connectionsMax } = this.#parts;
		const count = this.#waiting.length;
		const connection = await pool.acquire().catch((error: unknown) => {
			for (const { resolve } of this.#waiting.splice(0, count)) resolve(failed(error));
		});
		const size = clock.monotonicMs() < this.#unsharedUntilMs ? 1 : Math.min(sharedMax, this.#room);
		const snapshots = connection === undefined ? [] : this.#waiting.splice(0, size);
		this.#inFlight += snapshots.length;
		this.#isStarting = false;
		this.#plan();
		if (connection === undefined) return;
		await this.#runTogether(connection, snapshots);
		pool.release(connection);
		this.#inFlight -= snapshots.length;
		this.#credit = Math.min(this.#credit + snapshots.length, connectionsMax * sharedMax);
		this.#plan();
	}

	async #runTogether(connection: ServerConnection, snapshots: readonly Snapshot[]): Promise<void> {
		const { clock, measured, roundTripMs } = this.#parts;
		const startMs = clock.monotonicMs();
		const running = new Set(snapshots);
		const check = (): void => clock.defer(() => void this.#separate(running));
		const timer =
			snapshots.length > 1 ? clock.setTimer(stalledMs + roundTripMs(), check) : undefined;
		await Promise.all(
			snapshots.map(async (snapshot) => {
				const { outcome, hasRead } = await this.#runSimple(
					connection,
					snapshot,
					snapshots.length === 1,
				);
				const tookMs = clock.monotonicMs() - startMs;
				if (hasRead && outcome?.type === 'returned') measured(tookMs);
				const wasIdleLost =
					connection.isLost &&
					outcome?.type === 'threw' &&
					tookMs < databaseLimits.closedConnectionMs;
				running.delete(snapshot);
				snapshot.resolve(wasIdleLost ? undefined : outcome);
			}),
		);
		timer?.cancel();
	}

	/**
	 * Runs stalled snapshots again, each on its own connection: their responses come together, so any may be the slow one.
	 * It first checks that the server responds at all.
	 */
	async #separate(running: ReadonlySet<Snapshot>): Promise<void> {
		const { pool, clock } = this.#parts;
		if (running.size === 0) return;
		this.#unsharedUntilMs = clock.monotonicMs() + unsharedMs;
		try {
			await pool.use((connection) =>
				connection.execute(sql`select 1`, { readOnly: true, endsAtOnce: true, losses: 0 }),
			);
			for (const snapshot of running) {
				snapshot.isSeparated = true;
				snapshot.resolve(undefined);
			}
		} catch {
			// They keep waiting for their responses.
		}
	}

	/** @param isAlone Whether it may open a transaction on the connection. */
	async #runSimple(
		connection: ServerConnection,
		snapshot: Snapshot,
		isAlone: boolean,
	): Promise<{ readonly outcome: RunOutcome<unknown> | undefined; readonly hasRead: boolean }> {
		const { work, start } = snapshot;
		let first: SqlStatement['strings'] | undefined;
		let transaction: ServerTransaction | undefined;
		let isInterrupted = false;
		const execute = (statement: SqlStatement): Promise<SqlResult> => {
			const isFirst = first === undefined;
			first ??= statement.strings;
			if (!isFirst || needsTransaction(first)) this.#continued.set(first, simpleRunsToForget);
			if (isFirst && isAlone && this.#continued.has(first))
				transaction = new ServerTransaction(connection, start);
			if (transaction !== undefined) return transaction.execute(statement);
			isInterrupted = this.#continued.has(first);
			if (isInterrupted) throw interruption;
			rejectUnportableValues(statement);
			const result = connection.execute(statement, { ...start, endsAtOnce: true });
			return isAlone
				? result
				: result.then((rows) => (snapshot.isSeparated ? Promise.reject(interruption) : rows));
		};
		const ran = await this.#parts.detector.run(execute, work, () => void transaction?.commit());
		if (transaction === undefined)
			return { outcome: isInterrupted ? undefined : ran, hasRead: first !== undefined };
		this.#count(first);
		return { outcome: await transaction.end(ran), hasRead: false };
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

/** Shared, because a stack trace would cost more than the run that it ends. */
const interruption = new FlotillaError(
	'FLOTILLA_DATABASE_CONTENTION',
	'A snapshot was interrupted, and runs again in a transaction.',
);
