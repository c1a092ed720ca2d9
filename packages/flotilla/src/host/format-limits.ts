// Browsers import these two by name, so that their bundles leave out the rest.
export const jsonDepth = 200;
export const issuePathLength = 1_000;

/** Bounds that are part of a wire or storage format. Processes of all versions rely on them, so they never change. */
export const formatLimits = {
	/** Nesting depth of objects and arrays in values that cross a service boundary. */
	jsonDepth: jsonDepth as number,
	/** Characters of a key in the path of an issue, and of the path before it; the rest is omitted. */
	issuePathLength: issuePathLength as number,
	/**
	 * Bytes of a frame between instances: enough for `responseLength`, and for the largest `eventLength` and
	 * `jobInputLength`.
	 */
	frameBytes: 16_777_216,
	/** Nesting depth of a frame between instances: `jsonDepth` for its value, plus the envelope. */
	frameDepth: 210,
	/** Characters of the recorded response of a command, as JSON. */
	responseLength: 4_194_304,
	/** Bytes of a frame from a peer that has not authenticated yet. */
	handshakeBytes: 16_384,
	/** Characters of the handler name in a frame. */
	handlerNameLength: 100,
	/** Items of a streaming result from another instance that are buffered ahead of the reader. */
	streamItemsAhead: 16,
	/** Characters of an idempotency key. */
	idempotencyKeyLength: 255,
	/** How long every process keeps the idempotency records of work that the platform repeats at least: 7 days. Generated keys that are older are rejected. */
	idempotencyWindowMs: 604_800_000,
	/** How far in the future the timestamp of a generated idempotency key may be. */
	idempotencyKeyAheadMs: 86_400_000,
	/** Bytes of each part of an uploaded file but the last. S3 takes no smaller parts, and checksums depend on it. */
	filePartBytes: 5_242_880,
	/** Characters of an ordering key. */
	orderingKeyLength: 255,
	/** Bytes of a change notification between the processes of one database. */
	notificationBytes: 4_000,
} as const;
