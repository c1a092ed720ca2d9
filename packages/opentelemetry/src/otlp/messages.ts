import type { ScalarValues } from '@flotilla/http/protobuf';

const keyValues = 'KeyValue[]';
// A number holds the nanoseconds since 1970 to a quarter of a microsecond.
const measured = {
	startTimeUnixNano: [2, 'sfixed64'],
	timeUnixNano: [3, 'sfixed64'],
} as const;
const counted = { ...measured, count: [4, 'sfixed64'], sum: [5, 'double'] } as const;

/**
 * The fields of OTLP that Flotilla reads or writes: name in JSON, number in protobuf, type. Readers skip all others.
 *
 * @see opentelemetry-proto 1.x: trace.proto, logs.proto, metrics.proto, common.proto.
 */
export const messages = {
	traces: { resourceSpans: [1, 'ResourceSpans[]'] },
	ResourceSpans: { resource: [1, 'Resource'], scopeSpans: [2, 'ScopeSpans[]'] },
	ScopeSpans: { spans: [2, 'Span[]'] },
	Span: {
		traceId: [1, 'hex'],
		spanId: [2, 'hex'],
		parentSpanId: [4, 'hex'],
		name: [5, 'string'],
		kind: [6, 'int64'],
		startTimeUnixNano: [7, 'sfixed64'],
		endTimeUnixNano: [8, 'sfixed64'],
		attributes: [9, keyValues],
		events: [11, 'Event[]'],
		status: [15, 'Status'],
	},
	Event: { name: [2, 'string'], attributes: [3, keyValues] },
	/** The `Status` of google.rpc, which is the body of an error response, has its message in the same place. */
	Status: { message: [2, 'string'], code: [3, 'int64'] },

	/** The responses of all three signals have this form. */
	Response: { partialSuccess: [1, 'PartialSuccess'] },
	PartialSuccess: { rejected: [1, 'int64'], errorMessage: [2, 'string'] },

	logs: { resourceLogs: [1, 'ResourceLogs[]'] },
	ResourceLogs: { resource: [1, 'Resource'], scopeLogs: [2, 'ScopeLogs[]'] },
	ScopeLogs: { logRecords: [2, 'LogRecord[]'] },
	LogRecord: {
		timeUnixNano: [1, 'sfixed64'],
		severityNumber: [2, 'int64'],
		severityText: [3, 'string'],
		body: [5, 'AnyValue'],
		attributes: [6, keyValues],
		traceId: [9, 'hex'],
		spanId: [10, 'hex'],
		observedTimeUnixNano: [11, 'sfixed64'],
	},

	metrics: { resourceMetrics: [1, 'ResourceMetrics[]'] },
	ResourceMetrics: { resource: [1, 'Resource'], scopeMetrics: [2, 'ScopeMetrics[]'] },
	ScopeMetrics: { metrics: [2, 'Metric[]'] },
	Metric: {
		name: [1, 'string'],
		description: [2, 'string'],
		unit: [3, 'string'],
		gauge: [5, 'Sum'],
		sum: [7, 'Sum'],
		histogram: [9, 'Histogram'],
		exponentialHistogram: [10, 'ExponentialHistogram'],
	},
	Sum: {
		dataPoints: [1, 'NumberPoint[]'],
		aggregationTemporality: [2, 'int64'],
		isMonotonic: [3, 'bool'],
	},
	Histogram: { dataPoints: [1, 'HistogramPoint[]'], aggregationTemporality: [2, 'int64'] },
	ExponentialHistogram: {
		dataPoints: [1, 'ExponentialPoint[]'],
		aggregationTemporality: [2, 'int64'],
	},
	NumberPoint: {
		...measured,
		asDouble: [4, 'double'],
		asInt: [6, 'sfixed64'],
		attributes: [7, keyValues],
	},
	HistogramPoint: {
		...counted,
		// `bucketCounts` and `explicitBounds`, as the bytes of packed lists. Only the exporter uses them.
		packedCounts: [6, 'bytes'],
		packedBounds: [7, 'bytes'],
		attributes: [9, keyValues],
	},
	ExponentialPoint: { ...counted, attributes: [1, keyValues] },

	Resource: { attributes: [1, keyValues] },
	KeyValue: { key: [1, 'string'], value: [2, 'AnyValue'] },
	AnyValue: {
		stringValue: [1, 'string'],
		boolValue: [2, 'bool'],
		intValue: [3, 'int64'],
		doubleValue: [4, 'double'],
		arrayValue: [5, 'ArrayValue'],
		kvlistValue: [6, 'KeyValueList'],
	},
	ArrayValue: { values: [1, 'AnyValue[]'] },
	KeyValueList: { values: [1, keyValues] },
} as const;

export type MessageName = keyof typeof messages;
export type Signal = 'traces' | 'logs' | 'metrics';

/** A message as an object. In place of an inner message there may be a value of `Encoded`. */
export type Message<Name extends MessageName, Encoded = never> = {
	readonly [Field in keyof (typeof messages)[Name]]?:
		| ((typeof messages)[Name][Field] extends readonly [number, infer Type]
				? Value<Type, Encoded>
				: never)
		| undefined;
};

type Value<Type, Encoded> = Type extends `${infer Item extends MessageName}[]`
	? readonly (Message<Item, Encoded> | Encoded)[]
	: Type extends MessageName
		? Message<Type, Encoded>
		: ScalarValues[Type & keyof ScalarValues];

/** Kinds of spans by their number; 0 is "unspecified". */
export const spanKinds = [
	'internal',
	'internal',
	'server',
	'client',
	'producer',
	'consumer',
] as const;
export const statusError = 2;
export const temporality = { delta: 1, cumulative: 2 } as const;
/** The lowest severity number of each level. */
export const severities = { debug: 5, info: 9, warn: 13, error: 17 } as const;
/** Carries how long a request has waited for its collector, so that the collector needs no sender's clock. */
export const waitedHeader = 'flotilla-waited-ms';
