import type { SqlSession } from '../../host/database.ts';
import { type ExecuteStatement, type RunOutcome, SessionRun } from './session-run.ts';

/**
 * Calls `callback` after all microtasks that are queued now, and all that those queue, but before the
 * event loop continues. `Clock.defer` would miss a wait that ends before its turn.
 *
 * @param needsTicks While it returns `true`, `callback` also waits for what `process.nextTick` has queued.
 */
export type EndOfTurn = (callback: () => void, needsTicks?: () => boolean) => void;

type WatchedRun = Pick<SessionRun<unknown>, 'isIdle' | 'endWhenAwaitingOutside'>;

/** How many `process.nextTick` in a row a function may await: some libraries settle promises that way. */
const TICKS_MAX = 8;

/**
 * Detects transactions that await anything but their statements, exactly and without a time limit.
 *
 * When a statement completes, its function continues in microtasks. All of them have run at the end
 * of a turn of the event loop. If the function is then still pending although none of its
 * statements is, it waits for something outside. One check per turn covers all functions.
 */
export class ExternalAwaitDetector {
	readonly #database: string;
	readonly #endOfTurn: EndOfTurn;
	/** The runs that have been idle since the last check. */
	#suspects: WatchedRun[] = [];
	#armed = false;
	#ticksLeft = 0;

	/** @param database The name for error messages. */
	constructor(database: string, endOfTurn: EndOfTurn) {
		this.#database = database;
		this.#endOfTurn = endOfTurn;
	}

	/**
	 * Calls `work` with a session whose statements `execute` runs, and resolves with the outcome.
	 * After an outside wait, the function may still be running, but its session is closed.
	 *
	 * @param returned See `RunListeners`.
	 */
	run<T>(
		execute: ExecuteStatement,
		work: (session: SqlSession) => Promise<T>,
		returned?: () => void,
	): Promise<RunOutcome<T>> {
		const { promise, resolve } = Promise.withResolvers<RunOutcome<T>>();
		const listeners = { ended: resolve, idle: this.#suspect, returned };
		const run = new SessionRun<T>(this.#database, execute, listeners);
		run.start<SqlSession>(work, run);
		if (run.isIdle) this.#suspect(run);
		return promise;
	}

	/**
	 * Checks immediately. Call it only at the beginning of a turn, before settling a promise for
	 * which a transaction may be waiting: the wait would otherwise go unnoticed.
	 */
	checkNow(): void {
		if (this.#suspects.length === 0) return;
		const suspects = this.#suspects;
		this.#suspects = [];
		for (const run of suspects) run.endWhenAwaitingOutside();
	}

	readonly #suspect = (run: WatchedRun): void => {
		if (this.#suspects.at(-1) !== run) this.#suspects.push(run);
		// The members of a group run one after another in one turn, and each may await ticks.
		this.#ticksLeft = TICKS_MAX;
		if (this.#armed) return;
		this.#armed = true;
		this.#endOfTurn(this.#check, this.#needsTicks);
	};

	readonly #check = (): void => {
		this.#armed = false;
		this.checkNow();
	};

	readonly #needsTicks = (): boolean => {
		if (--this.#ticksLeft === 0) return false;
		return this.#suspects.some((run) => run.isIdle);
	};
}
