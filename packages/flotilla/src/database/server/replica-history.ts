import { isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database, SqlResult, SqlStatement } from '../../host/database.ts';
import { databaseLimits } from '../limits.ts';
import type { ServerContinuity } from './server-continuity.ts';

/** The statements that prove that a replica is on the history of its primary. Only then are their positions comparable. */
export interface HistoryMarks {
	/** For the primary: stores a mark of its `ServerConnection.serverRun`, unless it has one. */
	readonly write: SqlStatement;
	/** For the replica: a row with the `run` of each of these marks that it has, unless it has left their history since. */
	find(runs: readonly [string, string]): SqlStatement;
}

/**
 * - `current`: the replica has the mark of the primary's run, so its position counts.
 * - `earlier`: it has only the mark of an earlier run. It may still get the new one, and serves reads that need no position.
 * - `unproven`: it may still get a mark, and serves no reads until then.
 * - `overdue`, `diverged`: it should have the mark by now, by the time or by its position.
 */
export type HistoryVerdict = 'current' | 'earlier' | 'unproven' | 'overdue' | 'diverged';

interface Mark {
	readonly run: string;
	readonly writtenAtMs: number;
	/** Includes the mark. */
	readonly position: number;
	/** Set only while the primary responds, so that no replica becomes overdue in a partition. */
	isOverdue: boolean;
}

interface ReplicaHistoryParts {
	readonly marks: HistoryMarks;
	readonly primary: Pick<Database, 'transaction'>;
	readonly continuity: Pick<ServerContinuity, 'run'>;
	readonly clock: Pick<Clock, 'monotonicMs'>;
	/** Returns the position of the primary. */
	readonly position: () => Promise<number>;
	readonly report: (problem: string) => void;
}

/** Tells whether a replica follows the current run of the primary. The proof is in the replica, so it holds in a partition. */
export class ReplicaHistory {
	readonly #parts: ReplicaHistoryParts;
	#mark: Mark | undefined;
	/** The last run whose mark the replica had. */
	#provenRun = '';
	/** The last request to the primary. It never ends while the primary is silent. */
	#asked: { readonly run: string; nextAtMs: number } | undefined;

	constructor(parts: ReplicaHistoryParts) {
		this.#parts = parts;
	}

	/** Writes the mark of the current run in the background, or finds out whether it is overdue. */
	refresh(): void {
		const { continuity, clock, report } = this.#parts;
		const { run } = continuity;
		if (this.#asked?.run === run && clock.monotonicMs() < this.#asked.nextAtMs) return;
		const asked = { run, nextAtMs: Number.POSITIVE_INFINITY };
		this.#asked = asked;
		void this.#askPrimary(run)
			.catch((error) => {
				if (isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT'))
					report(`The primary cannot mark its history: ${error.message}`);
			})
			.finally(() => {
				asked.nextAtMs = clock.monotonicMs() + databaseLimits.historyRetryMs;
			});
	}

	/** Returns the runs whose marks the replica has. `ask` sends a statement to it. */
	async marksIn(ask: (statement: SqlStatement) => Promise<SqlResult>): Promise<readonly unknown[]> {
		const { marks, continuity } = this.#parts;
		try {
			const { rows } = await ask(marks.find([continuity.run, this.#provenRun]));
			return rows.map(({ run }) => run);
		} catch (error) {
			// It may lack the table.
			if (isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT')) return [];
			throw error;
		}
	}

	/** @param position That of the replica, from before `marksIn`. */
	judge(runs: readonly unknown[], position: number): HistoryVerdict {
		const { run } = this.#parts.continuity;
		if (runs.includes(run)) {
			this.#provenRun = run;
			return 'current';
		}
		this.refresh();
		const mark = this.#mark?.run === run ? this.#mark : undefined;
		if (mark !== undefined && position >= mark.position) return 'diverged';
		if (mark?.isOverdue) return 'overdue';
		return runs.includes(this.#provenRun) ? 'earlier' : 'unproven';
	}

	async #askPrimary(run: string): Promise<void> {
		const { marks, primary, continuity, clock, position } = this.#parts;
		const askedAtMs = clock.monotonicMs();
		await primary.transaction((session) => session.query(marks.write), 'read-committed');
		const mark = this.#mark;
		if (mark?.run === run) {
			mark.isOverdue = askedAtMs - mark.writtenAtMs > databaseLimits.historyMarkMs;
			return;
		}
		const written = { run, writtenAtMs: clock.monotonicMs(), position: await position() };
		if (continuity.run === run) this.#mark = { ...written, isOverdue: false };
	}
}
