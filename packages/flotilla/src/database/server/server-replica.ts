import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type {
	Database,
	ReadReplica,
	ReplicaRead,
	SqlResult,
	SqlSession,
	SqlStatement,
} from '../../host/database.ts';
import { databaseLimits } from '../limits.ts';
import type { ExternalAwaitDetector } from '../session/external-await.ts';
import type { RunOutcome } from '../session/session-run.ts';
import type { Connections, ServicePool } from './connection-pool.ts';
import { type HistoryMarks, ReplicaHistory } from './replica-history.ts';
import type { ServerConnection } from './server-connection.ts';
import type { ServerContinuity } from './server-continuity.ts';
import { ServerTransaction } from './server-transaction.ts';
import type { SharedPool } from './shared-connections.ts';

/** A server that follows the primary, and the statements that return the position of each. */
export interface ReplicaServer {
	/**
	 * Opens a connection to the replica. Rejects with the errors of `Database`. Unset if only other instances may read one: the
	 * primary then serves all reads, and the sessions get their positions.
	 */
	readonly connect?: (() => Promise<ServerConnection>) | undefined;
	/** Set if the connections to the replica are shared with other services. */
	readonly shared?: SharedPool | undefined;
	/** For the primary: one row, whose `position` includes every commit. */
	readonly committed: SqlStatement;
	/** For the replica: one row with its `position` and `age_ms`, or none if it has ceased to be a replica. */
	readonly applied: SqlStatement;
	/** Unset if a replica cannot have another history than the primary. */
	readonly marks?: HistoryMarks | undefined;
}

/** Stands for an unknown position. No replica reaches it, so the primary serves the session from then on. */
const UNREACHABLE = Number.MAX_SAFE_INTEGER;

interface Progress {
	readonly position: number;
	readonly ageMs: number;
	/** Whether the position is one in the history of the primary. */
	readonly isComparable: boolean;
}

const historyProblems = {
	diverged:
		'has another history than the primary, as a former primary or a standby of another cluster does. Rewind it, or create it again',
	overdue:
		'has not received what the primary wrote some time ago. It lags, follows another server, or has another history',
} as const;

interface ServerReplicaParts extends Pick<ReplicaServer, 'committed' | 'applied' | 'marks'> {
	readonly primary: Pick<Database, 'name' | 'snapshot' | 'transaction'>;
	readonly continuity: Pick<ServerContinuity, 'run' | 'onBreak'>;
	readonly pool: ServicePool | undefined;
	readonly clock: Pick<Clock, 'setTimer' | 'monotonicMs'>;
	readonly detector: ExternalAwaitDetector;
}

/**
 * Reads from the replica of a database server. The primary is used whenever the replica lags the session, is unavailable,
 * lacks a migration, or is not known to be on the history of the primary.
 */
export class ServerReplica implements ReadReplica {
	readonly #parts: ServerReplicaParts;
	readonly #pool: Connections | undefined;
	readonly #history: ReplicaHistory | undefined;
	#onProblem: ((problem: string) => void) | undefined;
	/** The last one since the replica has followed the primary. */
	#problem: string | undefined;
	/** When the replica was last seen to follow the primary. */
	#followedAtMs = Number.NEGATIVE_INFINITY;
	#restsUntilMs = Number.NEGATIVE_INFINITY;
	#lacksPositionUntilMs = Number.NEGATIVE_INFINITY;

	constructor(parts: ServerReplicaParts) {
		this.#parts = parts;
		this.#pool = parts.pool?.lane('ordinary');
		const { marks, pool } = parts;
		const own = { position: () => this.position(), report: this.#report };
		this.#history = marks && pool && new ReplicaHistory({ ...parts, marks, ...own });
	}

	start(report: (problem: string) => void): void {
		this.#onProblem = report;
		// A partition may begin before the first weak read.
		this.#history?.refresh();
		this.#parts.continuity.onBreak(() => this.#history?.refresh());
	}

	readonly #report = (problem: string): void => {
		if (problem !== this.#problem) this.#onProblem?.(problem);
		this.#problem = problem;
	};

	/** Never rejects, because the work that asks for it has already succeeded. */
	async position(): Promise<number> {
		const { primary, committed, clock } = this.#parts;
		if (clock.monotonicMs() < this.#lacksPositionUntilMs) return UNREACHABLE;
		try {
			const { rows } = await primary.snapshot((session) => session.query(committed));
			return Number(rows[0]?.position);
		} catch (error) {
			// A server that rejects the statement will do so again.
			if (isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT'))
				this.#lacksPositionUntilMs = clock.monotonicMs() + databaseLimits.replicaCooldownMs;
			return UNREACHABLE;
		}
	}

	async snapshot<T>(work: (session: SqlSession) => Promise<T>, read: ReplicaRead): Promise<T> {
		const outcome = await this.#tryReplica(work, read);
		if (outcome?.type === 'returned') return outcome.value;
		if (outcome !== undefined) throw outcome.error;
		let hasRun = false;
		try {
			return await (read.primary ?? this.#parts.primary).snapshot((session) => {
				hasRun = true;
				return work(session);
			});
		} finally {
			// A rejection must not wait for a primary that is silent.
			if (hasRun) read.saw(await this.position(), 0);
		}
	}

	check(): Promise<unknown> | undefined {
		return this.#pool?.use(async (connection) => {
			if ((await this.#provenProgressOf(connection)) === undefined)
				throw this.#unavailable('is not yet known to follow the primary');
		});
	}

	async close(): Promise<void> {
		await this.#parts.pool?.close();
	}

	/** Returns `undefined` if the primary must serve the read. */
	async #tryReplica<T>(
		work: (session: SqlSession) => Promise<T>,
		read: ReplicaRead,
	): Promise<RunOutcome<T> | undefined> {
		const { clock } = this.#parts;
		const pool = this.#pool;
		if (pool === undefined || clock.monotonicMs() < this.#restsUntilMs) return undefined;
		const acquired = pool.acquire();
		try {
			return await this.#readOn(await this.#inTime(acquired), work, read);
		} catch (error) {
			if (isFlotillaError(error)) this.#report(error.message);
			this.#restsUntilMs = clock.monotonicMs() + databaseLimits.replicaCooldownMs;
			return undefined;
		} finally {
			acquired.then(
				(connection) => pool.release(connection),
				() => {},
			);
		}
	}

	/** Uses one connection for all steps, because one address may stand for several replicas. */
	async #readOn<T>(
		connection: ServerConnection,
		work: (session: SqlSession) => Promise<T>,
		{ atLeast, saw }: ReplicaRead,
	): Promise<RunOutcome<T> | undefined> {
		// Not inside the snapshot: there the position may be newer than the rows.
		const before = await this.#provenProgressOf(connection);
		if (before === undefined || (before.isComparable ? before.position : 0) < atLeast)
			return undefined;
		const transaction = new ServerTransaction(connection, { readOnly: true, losses: 0 });
		const ran = await this.#parts.detector.run(
			(statement) => transaction.execute(statement),
			work,
			() => void transaction.commit(),
		);
		const outcome = await transaction.end(ran);
		if (outcome.type !== 'returned' && mayBeOfReplica(outcome.error)) return undefined;
		saw((await this.#progressOf(connection)).position, before.ageMs);
		return outcome;
	}

	/** Returns `undefined` while the history of the replica is unknown. */
	async #provenProgressOf(connection: ServerConnection): Promise<Progress | undefined> {
		const history = this.#history;
		// Both take one round trip, in this order.
		const [progress, runs = []] = await Promise.all([
			this.#progressOf(connection),
			history?.marksIn((statement) => this.#ask(connection, statement)),
		]).catch((error) => {
			void connection.close();
			throw error;
		});
		if (!progress.isComparable) return progress;
		const verdict = history?.judge(runs, progress.position) ?? 'current';
		if (verdict === 'unproven') return undefined;
		if (verdict === 'diverged' || verdict === 'overdue')
			throw this.#unfit(historyProblems[verdict]);
		this.#followedAtMs = this.#parts.clock.monotonicMs();
		if (verdict === 'earlier') return { ...progress, isComparable: false };
		this.#problem = undefined;
		return progress;
	}

	async #progressOf(connection: ServerConnection): Promise<Progress> {
		const { applied, committed, clock } = this.#parts;
		try {
			const [row] = (await this.#ask(connection, applied)).rows;
			if (row !== undefined)
				return { position: Number(row.position), ageMs: Number(row.age_ms), isComparable: true };
			// It bridges the time until this process has left the former primary. If that lives on, the copy only gets older.
			const ageMs = clock.monotonicMs() - this.#followedAtMs;
			if (ageMs > databaseLimits.promotedReplicaMs) throw this.#unfit('follows no primary');
			// The positions of a promoted replica say nothing about what it has of its former primary.
			const { rows } = await this.#ask(connection, committed);
			return { position: Number(rows[0]?.position), ageMs, isComparable: false };
		} catch (error) {
			void connection.close();
			throw error;
		}
	}

	#ask(connection: ServerConnection, statement: SqlStatement): Promise<SqlResult> {
		return this.#inTime(
			connection.execute(statement, { readOnly: true, endsAtOnce: true, losses: 0 }),
		);
	}

	#inTime<T>(result: Promise<T>): Promise<T> {
		return new Promise((resolve, reject) => {
			const timer = this.#parts.clock.setTimer(databaseLimits.replicaTimeoutMs, () =>
				reject(this.#unavailable('does not respond')),
			);
			void result.then(resolve, reject).finally(() => timer.cancel());
		});
	}

	/** Reports a problem that does not pass by itself, also if only a health check finds it. */
	#unfit(problem: string): FlotillaError {
		const error = this.#unavailable(problem);
		this.#report(error.message);
		return error;
	}

	#unavailable(problem: string): FlotillaError {
		const message = `The replica of database ${this.#parts.primary.name} ${problem}.`;
		return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message);
	}
}

/** Whether the primary may not have this error: a lost connection, a conflict with the replay, an older schema. */
function mayBeOfReplica(error: unknown): boolean {
	return (
		isFlotillaError(error) && /^FLOTILLA_(DATABASE_|COMMIT_UNKNOWN|ROW_INVALID)/.test(error.code)
	);
}
