/** Lets other processes agree to the transactions of a database before they commit. */
export interface Agreement {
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

/** The use of the writing connection for one SQLite transaction. */
export interface WriteTurn {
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
