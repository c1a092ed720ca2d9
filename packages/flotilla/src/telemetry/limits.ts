/** Fixed bounds of metrics and spans. */
export const telemetryLimits = {
	/** Label sets of one metric; further ones are counted together as `other`. */
	seriesPerMetric: 2_000,
	/** Attributes of a span; a definition with more is rejected. */
	spanAttributes: 8,
	/** Characters of the error of a span; the full text is in the log. */
	spanErrorLength: 512,
	/** Spans queued for the next export; further ones replace the oldest, which are counted as dropped. */
	exportedSpans: 65_536,
} as const;
