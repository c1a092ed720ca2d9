/** Every bound of exporter, collector and store. */
export const limits = {
	/** The time between two exports of spans and log lines. */
	exportMs: 250,
	/** The time between two exports of metrics. */
	exportMetricsMs: 5_000,
	/** Telemetry that waits for a collector; beyond it the oldest is dropped and counted. */
	exportQueueBytes: 33_554_432,
	/** The time in which a collector or a webhook must respond; then the request is retried. */
	requestMs: 10_000,
	/** How long a process that stops waits for its collector. */
	exportCloseMs: 2_000,
	/** Log lines in one export; further ones are dropped and counted. */
	exportLogLines: 2_000,
	/** Log lines in a second that only repeat a successful span; further ones are not exported. */
	routineLinesPerSecond: 20,
	/** An OTLP body as it is sent; a larger one gets 413. */
	packedBytes: 4_194_304,
	/** An OTLP body after gzip; a larger one gets 413. */
	unpackedBytes: 16_777_216,
	/** Messages in one OTLP body, such as spans and attributes; more get 400. */
	bodyMessages: 500_000,
	/** The spans, lines or points of one OTLP body, each as 256 bytes and the names of its service and process; more get 400. */
	bodyRowsBytes: 16_777_216,
	/** All OTLP bodies in progress, of which one address may have at most half; further ones get 429. */
	bodiesBytes: 67_108_864,
	/** Connections to a collector, of which one address may have at most half; further ones are closed. */
	connections: 2_048,
	/** Characters of a name; the rest is cut off. */
	nameLength: 256,
	/** Characters of a message or of the value of an attribute; the rest is cut off. */
	textLength: 4_096,
	/** Attributes of an external span, or fields of a log line; further ones are dropped. */
	attributes: 32,
	/** The size of the store; beyond it the oldest rows go. */
	storeBytes: 2_147_483_648,
	/** The size of a store in memory, after its disk has failed. */
	memoryStoreBytes: 67_108_864,
	/** The age of traces and log lines. */
	keepMs: 604_800_000,
	/** The age of metrics in steps of 10 seconds. */
	keepFineMs: 86_400_000,
	/** The age of metrics in steps of 5 minutes, of runs, marks and alerts. */
	keepCoarseMs: 2_592_000_000,
	/** Spans of a trace; further ones are dropped and counted. */
	traceSpans: 10_000,
	/** The size of the spans of a trace; further ones are dropped and counted. */
	traceBytes: 8_388_608,
	/** The size of the log lines of one page or trace; further ones come on the next page. */
	pageBytes: 4_194_304,
	/** Kept traces in a second that neither failed nor were slow. A burst may have 100 times as many. */
	ordinaryTracesPerSecond: 10,
	/** External spans that wait for their parent, which names their caller; beyond it the oldest make no edge. */
	orphanSpans: 20_000,
	/** The latest spans, which wait in memory for a reason to keep their trace. */
	heldSpans: 262_144,
	/** The size of these spans; beyond it the oldest go. */
	heldBytes: 33_554_432,
	/** The latest kept traces, which late spans always join. */
	knownTraces: 200_000,
	/** Sets of labels of a metric, operations, and edges; further ones are counted as `other`. */
	seriesPerMetric: 2_000,
	/** Characters of a set of labels; a longer one is counted as `other`. */
	labelsLength: 1_024,
	/** Series of all metrics; further ones are dropped, with a warning. */
	series: 100_000,
	/** Processes that have sent something in the last hour; further ones are counted as `other`. */
	processes: 2_000,
	/** Rows of a result; `next` leads to the rest. */
	resultRows: 200,
	/** The time of a search; then it returns the rows so far, and `next`. */
	searchMs: 2_000,
	/** The last words of a search, which may be beginnings; earlier ones must be whole. */
	searchPrefixes: 4,
	/** Searches in progress; further ones fail with `FLOTILLA_OVERLOADED`. */
	searches: 256,
	/** The time between two reviews of SLOs and old rows. */
	tendMs: 5_000,
};
