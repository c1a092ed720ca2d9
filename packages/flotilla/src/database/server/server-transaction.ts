import type { ExclusiveOptions, SqlResult, SqlStatement } from '../../host/database.ts';
import type { RunOutcome } from '../session/session-run.ts';
import { rejectUnportableValues } from '../statements/portable-statement.ts';
import { failed } from './group/group-verdicts.ts';
import type { ServerConnection, TransactionStart } from './server-connection.ts';

/**
 * A snapshot or a migration on one connection. Its requests do not wait for each other: the first statement also
 * begins the transaction, and COMMIT may follow the last statements before their responses.
 */
export class ServerTransaction {
	readonly #connection: ServerConnection;
	readonly #start: TransactionStart;
	#hasSent = false;
	#hasBegun = false;
	#committed: Promise<void> | undefined;

	/** Whether the connection was lost before the first response. */
	get neverBegan(): boolean {
		return this.#connection.isLost && !this.#hasBegun;
	}

	constructor(connection: ServerConnection, start: TransactionStart) {
		this.#connection = connection;
		this.#start = start;
	}

	execute(statement: SqlStatement): Promise<SqlResult> {
		rejectUnportableValues(statement);
		return this.#sent(this.#connection.execute(statement, this.#hasSent ? undefined : this.#start));
	}

	/** Begins the transaction under the exclusive lock. */
	async lock(options?: ExclusiveOptions): Promise<void> {
		try {
			await this.#sent(this.#connection.lock(options));
		} catch (error) {
			await this.rollBack();
			throw error;
		}
	}

	script(sql: string): Promise<void> {
		return this.#sent(this.#connection.script(sql));
	}

	/** Sends COMMIT. The server rolls back instead if an earlier statement fails. */
	commit(): Promise<void> {
		if (this.#committed === undefined) {
			this.#committed = this.#connection.commit();
			this.#committed.catch(() => {});
		}
		return this.#committed;
	}

	/** Commits the transaction, or rolls it back after a failure. Resolves with the final outcome. */
	async end<T>(outcome: RunOutcome<T>): Promise<RunOutcome<T>> {
		if (!this.#hasSent) return outcome;
		if (outcome.type === 'returned') return this.commit().then(() => outcome, failed);
		await (this.#committed?.catch(() => {}) ?? this.rollBack());
		return outcome;
	}

	async rollBack(): Promise<void> {
		if (!this.#hasSent) return;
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
