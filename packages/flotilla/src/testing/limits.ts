/** Fixed bounds of test doubles. */
export const testingLimits = {
	/** Latest calls of one operation that a double records. */
	recordedCalls: 1_000,
} as const;
