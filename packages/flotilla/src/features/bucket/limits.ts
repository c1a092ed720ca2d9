/** Fixed bounds of buckets. */
export const bucketLimits = {
	/** Characters of the key of a file. */
	keyLength: 500,
	/** How long an incomplete upload stays after its last part. */
	stalledUploadMs: 3_600_000,
	/** How long a complete upload waits for a transaction that keeps it. */
	unkeptUploadMs: 86_400_000,
	/** How long the bytes of a deleted file stay, for the readers that have just found it. */
	deletedFileMs: 60_000,
	/** The longest validity of a signed URL. */
	signedUrlMs: 604_800_000,
	/** The time between two searches for expired files. */
	sweepIntervalMs: 60_000,
	/** Expired files that one search finds. */
	sweepBatchSize: 100,
} as const;
