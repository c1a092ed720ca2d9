import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { SqlResult, SqlStatement } from '../../../host/database.ts';
import type { ServerConnection, TransactionStart } from '../server-connection.ts';
import type { Failure } from './group-verdicts.ts';

/** On whose behalf a request is sent. */
export type Origin = Omit<Failure, 'error'>;

const ofGroup: Origin = { member: undefined, wasAssumed: false };
const noDetails: FlotillaError['details'] = Object.freeze({});

/** The requests of one group. None waits for another, so this remembers the first that fails. */
export class GroupConnection {
	failure: Failure | undefined;
	/** Whether a statement has reached the short timeout for locks. That is a conflict, so all members run again. */
	wasBlocked = false;
	/** Whether a statement has reached its timeout. */
	hasTimedOut = false;
	readonly #connection: ServerConnection;
	readonly #start: TransactionStart;
	readonly #onResponse: () => void;
	#isOpen = false;
	#hasResponded = false;
	#hasSentCommit = false;
	#inFlight = 0;
	#onSettled: (() => void) | undefined;

	constructor(connection: ServerConnection, start: TransactionStart, onResponse: () => void) {
		this.#connection = connection;
		this.#start = start;
		this.#onResponse = onResponse;
	}

	/** Whether a server transaction has begun. */
	get isOpen(): boolean {
		return this.#isOpen;
	}

	get isLost(): boolean {
		return this.#connection.isLost;
	}

	/** Whether the connection was lost before its first response, and nothing can have committed. */
	get neverBegan(): boolean {
		return this.isLost && !this.#hasResponded && !this.#hasSentCommit;
	}

	get inFlight(): number {
		return this.#inFlight;
	}

	/** Begins the transaction when it is its turn. Returns `false`, and begins none, if that fails. */
	async takeTurn(): Promise<boolean> {
		this.#isOpen = true;
		try {
			await this.#connection.takeTurn(this.#start);
			this.#hasResponded = true;
			return true;
		} catch {
			await this.rollBack();
			return false;
		}
	}

	/**
	 * @param onResult Called before the request counts as settled.
	 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`, at once: the statement was not sent.
	 */
	execute(
		statement: SqlStatement,
		origin: Origin,
		onResult?: (result: SqlResult) => void,
	): Promise<SqlResult> {
		const result = this.#connection.execute(statement, this.#isOpen ? undefined : this.#start);
		this.#isOpen = true;
		this.#watch(result, origin, onResult);
		return result;
	}

	/** Notes a failure. The first one counts, but a later one may show that its function has continued with a wrong result. */
	fail(failure: Failure): void {
		const { member, wasAssumed } = failure;
		this.failure ??= failure;
		if (wasAssumed && member !== undefined && member === this.failure.member) {
			this.failure = { ...this.failure, wasAssumed };
		}
	}

	savepoint(): void {
		this.#watch(this.#connection.savepoint(), ofGroup);
	}

	releaseSavepoint(): void {
		this.#watch(this.#connection.releaseSavepoint(), ofGroup);
	}

	rollBackToSavepoint(): void {
		this.#watch(this.#connection.rollBackToSavepoint(), ofGroup);
	}

	/** Resolves when no request is in flight. */
	settled(): Promise<void> | undefined {
		if (this.#inFlight === 0) return undefined;
		const { promise, resolve } = Promise.withResolvers<void>();
		this.#onSettled = resolve;
		return promise;
	}

	/** Commits or prepares the transaction. Returns the error if that fails. */
	async commit(preparedAs: string | undefined): Promise<{ readonly error: unknown } | undefined> {
		if (!this.#isOpen) return undefined;
		this.#hasSentCommit = true;
		try {
			const connection = this.#connection;
			await (preparedAs === undefined ? connection.commit() : connection.prepare(preparedAs));
			return undefined;
		} catch (error) {
			return { error: this.failure === undefined ? this.#noted(error) : error };
		}
	}

	/** Ends the transaction. The next statement begins another one. */
	async rollBack(): Promise<void> {
		if (!this.#isOpen) return;
		this.#isOpen = false;
		// Closing the connection rolls back too, and keeps others from using it.
		await this.#connection.rollBack().catch(() => this.#connection.close());
	}

	#watch<T>(request: Promise<T>, origin: Origin, onResult?: (result: T) => void): void {
		this.#inFlight++;
		const succeeded =
			onResult === undefined
				? this.#succeeded
				: (result: T): void => {
						onResult(result);
						this.#succeeded();
					};
		request.then(succeeded, (error: unknown) => {
			this.#failed(error, origin);
			this.#completed();
		});
	}

	#failed(error: unknown, origin: Origin): void {
		this.fail({ error: this.failure === undefined ? this.#noted(error) : error, ...origin });
	}

	/** Takes note of the first error. One that comes from the short timeout for locks becomes a conflict. */
	#noted(error: unknown): unknown {
		const { isLocked, isTimeout } = isFlotillaError(error) ? error.details : noDetails;
		this.hasTimedOut ||= isTimeout === true;
		this.wasBlocked = isLocked === true && this.#start.lockTimeoutMs !== undefined;
		return this.wasBlocked ? blocked(error) : error;
	}

	readonly #succeeded = (): void => {
		this.#hasResponded = true;
		this.#completed();
	};

	#completed(): void {
		this.#onResponse();
		if (--this.#inFlight === 0) this.#onSettled?.();
	}
}

function blocked(cause: unknown): FlotillaError {
	const message = 'A group of transactions waited for a lock, and was rolled back.';
	return new FlotillaError('FLOTILLA_DATABASE_CONTENTION', message, { cause });
}
