/** Fixed bounds of test doubles. */
export const testingLimits = {
	/** Latest calls of one operation that a double records. */
	recordedCalls: 1_000,
	/** Real time after which `skipSagaTime` gives up. */
	skipTimeoutMs: 20_000,
	/** Interval at which `skipSagaTime` looks whether the sagas rest. */
	skipPollIntervalMs: 2,
} as const;
