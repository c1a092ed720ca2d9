import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { ScriptSession, SqlResult, SqlSession, SqlStatement } from '../../host/database.ts';
import { withoutDriverError } from './driver-error.ts';
import { reported } from './reported.ts';

/** The outcome of a function with a session. */
export type RunOutcome<T> =
	| { readonly type: 'returned'; readonly value: T }
	/**
	 * The function rejected with `error`, or it returned although a statement had failed: then
	 * `error` is that of the statement. `rejection` is the error of the first failed statement, if
	 * there is one.
	 */
	| { readonly type: 'threw'; readonly error: unknown; readonly rejection?: unknown }
	/** The function awaited something other than its statements, and may still be running. */
	| { readonly type: 'awaited-outside'; readonly error: FlotillaError };

export interface RunListeners<T> {
	/** Called once, with the outcome. */
	readonly ended: (outcome: RunOutcome<T>) => void;
	/** Called each time that the last pending statement has completed. */
	readonly idle?: (run: SessionRun<T>) => void;
	/** Called if the function returns while statements are pending, and none has failed so far. */
	readonly returned?: (() => void) | undefined;
}

/** Runs a statement, now or later. The caller of `query` gets its error. */
export type ExecuteStatement = (statement: SqlStatement) => SqlResult | Promise<SqlResult>;

/** Runs a script, now or later. */
export type ExecuteScript = (sql: string) => void | Promise<void>;

/**
 * One run of a function with a session, with the same rules for every engine:
 * - A failed statement fails the transaction, as in PostgreSQL: later statements reject with the
 * same error, and so does
 *    the run, even if the function returns. No failure is lost, so nobody has to await the promise
 * of a statement.
 * - A rollback to a savepoint recovers from a statement that the engine has rejected, but from no other failure.
 * - The run ends when the function has settled and no statement is pending.
 * - A statement issued later rejects with `FLOTILLA_TX_CLOSED` and has no effect.
 */
export class SessionRun<T> implements SqlSession {
	readonly #database: string;
	readonly #execute: ExecuteStatement;
	readonly #listeners: RunListeners<T>;
	#open = true;
	#pending = 0;
	#rejection: { readonly error: unknown } | undefined;
	/** The last rejection that a rollback to a savepoint has recovered from. */
	#recovered: unknown;
	#rollbacks = 0;
	#result: RunOutcome<T> | undefined;
	#last: Sql | undefined;

	/** @param database The name for error messages. */
	constructor(database: string, execute: ExecuteStatement, listeners: RunListeners<T>) {
		this.#database = database;
		this.#execute = execute;
		this.#listeners = listeners;
	}

	/** Calls the function. Call this once. */
	start<Session>(work: (session: Session) => Promise<T>, session: Session): void {
		let promise: Promise<T>;
		try {
			promise = Promise.resolve(work(session));
		} catch (error) {
			this.#settled({ type: 'threw', error });
			return;
		}
		promise.then(
			(value) => this.#settled({ type: 'returned', value }),
			(error: unknown) => this.#settled({ type: 'threw', error: withoutDriverError(error) }),
		);
	}

	query(statement: SqlStatement): Promise<SqlResult> {
		if (statement.savepoint?.action === 'rollback') this.#recover();
		return this.issue(statement.strings, () => this.#execute(statement));
	}

	#recover(): void {
		this.#rollbacks += 1;
		if (!this.#open || !isRejection(this.#rejection?.error)) return;
		this.#recovered = this.#rejection?.error;
		this.#rejection = undefined;
	}

	/** Whether the function is pending while none of its statements is. */
	get isIdle(): boolean {
		return this.#open && this.#pending === 0;
	}

	/** Ends the run if it is idle. */
	endWhenAwaitingOutside(): void {
		if (!this.isIdle) return;
		const last = this.#last === undefined ? 'before any statement' : `after ${excerpt(this.#last)}`;
		const error = new FlotillaError(
			'FLOTILLA_TX_EXTERNAL_AWAIT',
			`A transaction of database ${this.#database} waited, ${last}, for something other than its own statements. It was rolled back.`,
		);
		this.#open = false;
		this.#listeners.ended({ type: 'awaited-outside', error });
	}

	protected issue<R>(sql: Sql, perform: () => R | Promise<R>): Promise<R> {
		if (!this.#open) {
			const error = new FlotillaError(
				'FLOTILLA_TX_CLOSED',
				`${excerpt(sql)} was issued after its transaction of database ${this.#database} had ended.`,
			);
			return Promise.reject(error);
		}
		if (this.#rejection !== undefined) return reported(Promise.reject(this.#rejection.error));
		this.#last = sql;
		let result: R | Promise<R>;
		try {
			result = perform();
		} catch (error) {
			this.#rejection = { error };
			return reported(Promise.reject(error));
		}
		if (!(result instanceof Promise)) return Promise.resolve(result);
		this.#pending += 1;
		const rollbacks = this.#rollbacks;
		const response: Promise<R> = result.then(
			(value) => {
				this.#completed();
				return value;
			},
			(error: unknown) => {
				void reported(response);
				const isUndone = rollbacks < this.#rollbacks && isRejection(error);
				// Statements that were sent behind a failed one fail because of it.
				if (!isUndone) this.#rejection ??= { error };
				this.#completed();
				throw this.#rejection?.error ?? error;
			},
		);
		return response;
	}

	#completed(): void {
		this.#pending -= 1;
		if (this.#pending > 0) return;
		if (this.#result !== undefined) this.#end(this.#result);
		else this.#listeners.idle?.(this);
	}

	#settled(result: RunOutcome<T>): void {
		if (!this.#open) return; // The run was cancelled, so nothing waits for it.
		this.#open = false;
		if (this.#pending === 0) {
			this.#end(result);
			return;
		}
		this.#result = result;
		if (result.type === 'returned' && this.#rejection === undefined) this.#listeners.returned?.();
	}

	#end(result: RunOutcome<T>): void {
		if (this.#rejection === undefined) {
			// It may be transient, so that the function should run again.
			const isRethrown = result.type === 'threw' && this.#recovered !== undefined;
			this.#listeners.ended(isRethrown ? { ...result, rejection: this.#recovered } : result);
			return;
		}
		const rejection = this.#rejection.error;
		const error = result.type === 'threw' ? result.error : rejection;
		this.#listeners.ended({ type: 'threw', error, rejection });
	}
}

/** A run whose function may also run scripts, for migrations. */
export class ScriptRun<T> extends SessionRun<T> implements ScriptSession {
	readonly #executeScript: ExecuteScript;

	constructor(
		database: string,
		execute: ExecuteStatement,
		executeScript: ExecuteScript,
		ended: (outcome: RunOutcome<T>) => void,
	) {
		super(database, execute, { ended });
		this.#executeScript = executeScript;
	}

	script(sql: string): Promise<void> {
		return this.issue(sql, () => this.#executeScript(sql));
	}
}

/** Whether the statement itself is the cause of an error. */
export function isRejection(error: unknown): error is FlotillaError {
	return (
		isFlotillaError(error, 'FLOTILLA_DATABASE_CONSTRAINT') ||
		isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT')
	);
}

type Sql = string | readonly string[];

/** Returns the beginning of a statement. Omits the values, which may be secret. */
export function excerpt(sql: Sql): string {
	const text = (typeof sql === 'string' ? sql : sql.join('?')).trim().replaceAll(/\s+/g, ' ');
	return `\`${text.length > 80 ? `${text.slice(0, 80)}…` : text}\``;
}
