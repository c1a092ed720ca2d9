/** The bounds of the console. */
export const limits = {
	/** The rows of each list in a response. Lists of work have the urgent ones first. */
	resultRows: 200,
	/** The rows of a page of the search for sagas or jobs. */
	searchRows: 50,
	/** The bulk actions that are kept. A new one replaces the oldest that is not busy. */
	bulkActions: 8,
	/** After a bulk retry, the console looks for new failures after each of these waits. */
	recheckAfterMs: [1_000, 2_000, 4_000, 8_000, 15_000],
	/** The pieces of failed work that it reads each time. Further ones do not count as failed again. */
	recheckedRows: 10_000,
	/** The items that a bulk retry names as failed again. */
	bulkExamples: 5,
	/** A process that takes longer to respond to a query counts as unreachable. */
	questionMs: 2_000,
	/** If a process takes longer to respond to a change, the outcome is unknown. */
	changeMs: 8_000,
	/** The wait for the health of a process, whose checks take up to 5 seconds by default. */
	healthMs: 7_000,
	/** The tokens that the app verifies at once; further requests get 503. Attackers must not fill its operations port. */
	verificationsInFlight: 32,
	/** The longest fault. */
	faultSeconds: 300,
	/** The entries of the audit log; the oldest go. */
	auditEntries: 100_000,
	/** The characters of an id, a key or a name in a request. */
	nameLength: 1_024,
} as const;
