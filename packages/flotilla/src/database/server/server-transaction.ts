import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlResult, SqlStatement } from '../../host/database.ts';
import { rejectUnportableValues } from '../portable-statement.ts';
import type { RunOutcome } from '../session-run.ts';
import type { ServerConnection, TransactionStart } from './server-connection.ts';

/** Commits a transaction, or prepares it under an id: see `ServerConnection`. */
export type Commit = 'commit' | { readonly preparedAs: string };

/**
 * A transaction on one connection. Its requests do not wait for each other: the first statement also
 * begins the transaction, and COMMIT follows the last statements before their responses.
 */
export class ServerTransaction {
	readonly #connection: ServerConnection;
	readonly #start: TransactionStart;
	readonly #continued: WeakSet<SqlStatement['strings']>;
	#hasSent = false;
	#hasBegun = false;
	#committed: Promise<void> | undefined;
	/** The only statement of a snapshot that has ended with it. */
	#only: SqlStatement['strings'] | undefined;
	#endedEarly = false;

	/**
	 * Whether the connection was lost before the first response, so nothing has happened. A COMMIT that was
	 * sent with the first statement may have arrived.
	 */
	get neverBegan(): boolean {
		return this.#connection.isLost && !this.#hasBegun && this.#committed === undefined;
	}

	/** @param continued The first statements of snapshots that turned out to have more than one. */
	constructor(
		connection: ServerConnection,
		start: TransactionStart,
		continued: WeakSet<SqlStatement['strings']>,
	) {
		this.#connection = connection;
		this.#start = start;
		this.#continued = continued;
	}

	/** Whether the snapshot ended before its second statement, so its function has to run again. */
	get endedEarly(): boolean {
		return this.#endedEarly;
	}

	/** Most snapshots have one statement. So the first one ends the snapshot, unless another one followed before. */
	execute(statement: SqlStatement): Promise<SqlResult> {
		rejectUnportableValues(statement);
		const { strings } = statement;
		if (this.#only !== undefined) {
			this.#endedEarly = true;
			this.#continued.add(this.#only);
			const message = 'A snapshot ended after its first statement, and runs again.';
			throw new FlotillaError('FLOTILLA_DATABASE_CONTENTION', message);
		}
		if (this.#hasSent) return this.#sent(this.#connection.execute(statement));
		const endsAtOnce = this.#start.endsAtOnce === true && !this.#continued.has(strings);
		if (endsAtOnce) this.#only = strings;
		return this.#sent(this.#connection.execute(statement, { ...this.#start, endsAtOnce }));
	}

	/** Begins the transaction under the exclusive lock. */
	async lock(): Promise<void> {
		try {
			await this.#sent(this.#connection.lock());
		} catch (error) {
			await this.rollBack();
			throw error;
		}
	}

	script(sql: string): Promise<void> {
		return this.#sent(this.#connection.script(sql));
	}

	/** Sends COMMIT, or PREPARE TRANSACTION. The server rolls back instead if an earlier statement fails. */
	commit(as: Commit): Promise<void> {
		if (this.#only !== undefined) return Promise.resolve();
		if (this.#committed === undefined) {
			this.#committed =
				as === 'commit' ? this.#connection.commit() : this.#connection.prepare(as.preparedAs);
			this.#committed.catch(() => {});
		}
		return this.#committed;
	}

	/** Commits or prepares the transaction, or rolls it back after a failure. Resolves with the final outcome. */
	async end<T>(outcome: RunOutcome<T>, as: Commit = 'commit'): Promise<RunOutcome<T>> {
		if (!this.#hasSent) return outcome;
		if (outcome.type !== 'returned') {
			const unknown = await this.#endFailed(outcome.error);
			return unknown === undefined ? outcome : failure(unknown);
		}
		try {
			await this.commit(as);
			return outcome;
		} catch (error) {
			return failure(error);
		}
	}

	/** Returns an error if the transaction may have taken effect: COMMIT was sent behind the failed statement. */
	async #endFailed(cause: unknown): Promise<unknown> {
		if (this.#committed === undefined) {
			await this.rollBack();
			return undefined;
		}
		try {
			await this.#committed;
			// Only this process has failed: it could not decode the response.
			const message = `A transaction was committed, but a response was unusable: ${(cause as Error).message}`;
			return new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', message, { cause });
		} catch (error) {
			return isFlotillaError(error, 'FLOTILLA_COMMIT_UNKNOWN') ? error : undefined;
		}
	}

	async rollBack(): Promise<void> {
		if (!this.#hasSent || this.#only !== undefined) return;
		try {
			await this.#connection.rollBack();
		} catch {
			// Closing the connection rolls back, and prevents others from using the connection.
			await this.#connection.close();
		}
	}

	#sent<R>(result: Promise<R>): Promise<R> {
		this.#hasSent = true;
		if (!this.#hasBegun) result.then(() => (this.#hasBegun = true)).catch(() => {});
		return result;
	}
}

function failure(error: unknown): RunOutcome<never> {
	return { type: 'threw', error, rejection: error };
}
