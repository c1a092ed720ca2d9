/** Fixed bounds of locks and elections. */
export const lockLimits = {
	/** Locks that one instance of a service holds or awaits; further ones fail with `FLOTILLA_OVERLOADED`. */
	locksPerInstance: 10_000,
	/** Locks that one call holds or awaits; further ones fail with `FLOTILLA_OVERLOADED`. */
	locksPerCall: 100,
	/** Waiters for one lock, across all instances; further ones fail with `FLOTILLA_OVERLOADED`. */
	waiters: 1_000,
	/** Characters of the name of a lock or an election. */
	nameLength: 255,
	/** Names of locks of tenants that an instance remembers, to reject them for code that names no tenant. */
	namesOfTenants: 10_000,
	/** Time that a lock store has for its first response, however short `waitMs` is, and the timeout of a release. */
	storeTimeoutMs: 1_000,
	/** Interval at which an instance deletes the rows of dead holders for which nobody waits. */
	sweepIntervalMs: 60_000,
} as const;
