/** Fixed bounds of two-phase commit. */
export const commitLimits = {
	/** Interval at which a participant asks the coordinator for the outcome of a prepared transaction. */
	inDoubtPollIntervalMs: 1_000,
	/** How long a participant waits for the instances of a coordinator to say whether one of them works on a transaction. */
	probeWaitMs: 1_000,
	/** How long a prepared transaction may wait for its outcome before a warning. */
	inDoubtWarningMs: 10_000,
	/** Interval at which a service polls for prepared transactions and decisions that stopped processes left behind. */
	recoveryIntervalMs: 10_000,
	/** Unconfirmed commit decisions that one statement reads. */
	decisionBatchSize: 1_000,
	/** How long the response of an atomic command waits for the participants to make its changes visible. */
	visibilityWaitMs: 1_000,
} as const;
