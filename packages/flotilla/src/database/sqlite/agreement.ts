/** Lets other processes agree to the transactions of a database before they commit. */
export interface Agreement {
	readonly line: SharedLine;
	/**
	 * Waits until this process may write, and its database has all changes of the others.
	 *
	 * @param isAlone Whether the transaction is one that may prepare or decide.
	 */
	begin(isAlone: boolean): Promise<WriteTurn>;
	/** Sets the listener for commits that may have prepared or decided a transaction. */
	onPreparedChange(listener: () => void): void;
	/** The time on which the processes agree, in milliseconds since 1970. */
	nowMs(): number;
}

/**
 * Orders the transactions that wait for a prepared one, across processes. It only gives fairness: after a failure,
 * two may be first for a moment.
 */
export interface SharedLine {
	/** Names the first transaction of this process, in place of the one before; `undefined` if it has none. */
	announce(first: Contender | undefined): void;
}

/** The first transaction in the line of one process. */
export interface Contender {
	/** The time of its arrival, on the monotonic clock. */
	readonly sinceMs: number;
	/** Called, perhaps repeatedly, when no other process has an earlier one. */
	granted(): void;
	/** Called when the other processes cannot be reached. */
	failed(error: unknown): void;
}

/** The use of the writing connection for one SQLite transaction. */
export interface WriteTurn {
	/**
	 * Checks that a later turn could commit the changes so far, together with the decision about them.
	 *
	 * @throws {FlotillaError} `FLOTILLA_TRANSACTION_TOO_LARGE`
	 */
	checkPreparable(): void;
	/**
	 * Takes the place of COMMIT. After a rollback, it only confirms that the reads were current.
	 *
	 * @returns False if another process wrote first. The transaction had no effect, and must run again.
	 * @throws {FlotillaError} With the effect `none`, but for `FLOTILLA_COMMIT_UNKNOWN`.
	 */
	commit(): Promise<boolean>;
	/** Gives the turn back. Call it in every case. */
	end(): void;
}
