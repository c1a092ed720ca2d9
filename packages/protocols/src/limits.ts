/** The limits of everything in this package that can grow, except those of `Tuning`. */
export const limits = {
	/** Voters and learners of a group: seven, and one that replaces another. */
	members: 8,
	/** The data of one proposal: 4 MiB. A larger one is rejected. */
	proposalBytes: 4_194_304,
	/** Reads that wait at one member. Further ones are rejected. */
	waitingReads: 65_536,
	/** One operation of a client of PBFT. A view change carries thousands of them. */
	operationBytes: 4_096,
	/** The highest `batchRequests` and `checkpointBatches` of PBFT. A message with longer lists is rejected. */
	pbftTuning: 64,
	/** A digest in a message of PBFT. A message with a longer one is rejected. */
	digestBytes: 256,
	/** A signature in a message of PBFT. A message with a longer one is rejected. */
	signatureBytes: 8_192,
};
