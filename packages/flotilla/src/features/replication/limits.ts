/** Fixed bounds of replicated databases. */
export const replicationLimits = {
	/** Bytes of the keys and new values that one transaction changes; beyond it, `FLOTILLA_TRANSACTION_TOO_LARGE`. */
	changesBytes: 4_194_304,
	/** Bytes of these that a transaction of `atomic` leaves for its decision. */
	decisionBytes: 16_384,
	/**
	 * How long a member waits for a majority. Then a read or a transaction fails with `FLOTILLA_UNAVAILABLE`, or with
	 * `FLOTILLA_COMMIT_UNKNOWN` if it was proposed.
	 */
	quorumTimeoutMs: 3_000,
	/** The same while its process starts. Before the first majority there is no timeout. */
	startQuorumTimeoutMs: 60_000,
	/** How long other members wait for the one whose turn it is to write, or that is first in line and has gone silent. */
	writeTurnMs: 500,
	/** The longest such wait, for a transaction that has outlasted a turn. */
	writeTurnMaxMs: 60_000,
	/** Attempts of a transaction that conflicts with writes of other members; then `FLOTILLA_UNAVAILABLE`. */
	writeAttempts: 5,
	/** Delay from an erasure to the snapshot that removes the data from a member's log. */
	purgeDelayMs: 60_000,
	/** How far an entry may advance the clock of a member: a day. A later time is ignored. */
	clockJumpMs: 86_400_000,
	/** Recent states of each database that a member can confirm to a backup, which otherwise reads a newer one. */
	recentStates: 1_024,
} as const;
