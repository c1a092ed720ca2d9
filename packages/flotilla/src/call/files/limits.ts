/** Fixed bounds of the transfer of files between processes. */
export const fileTransferLimits = {
	/** Bytes of a file that one read fetches. A download holds so much memory. */
	readBytes: 1_048_576,
	/** The same for a fast client whose gateway has the bucket in its process, which saves requests to S3. */
	fastReadBytes: 4_194_304,
	/** Bytes of files in flight between this process and others; further parts wait, so that calls keep their room. */
	inFlightBytes: 33_554_432,
	/** Attempts for one part of a file, while instances of its service are unavailable. */
	attempts: 3,
} as const;
