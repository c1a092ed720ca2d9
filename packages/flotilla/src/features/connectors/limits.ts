/** Fixed bounds of connectors. */
export const connectorLimits = {
	/** Messages that an inbound connector consumes in one transaction, if they fit into `batchBytes`. */
	batchSize: 128,
	/** Failed messages that an inbound connector keeps. Then it waits until an operator retries or drops some. */
	failedMessages: 1_000,
} as const;
