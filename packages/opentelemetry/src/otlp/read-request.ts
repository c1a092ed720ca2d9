import {
	type Attributes,
	type Batch,
	boundedAttributes,
	boundedName,
	boundedText,
	type Line,
	type Metric,
	type SpanRow,
	spansOf,
} from '../batch.ts';
import { limits } from '../limits.ts';
import { decode, decodeJson } from './codec.ts';
import {
	type Message,
	type Signal,
	severities,
	spanKinds,
	statusError,
	temporality,
} from './messages.ts';

/** The body of an OTLP request, unpacked. */
export interface OtlpRequest {
	readonly signal: Signal;
	readonly body: Uint8Array;
	readonly isJson?: boolean;
}

/**
 * Reads a batch for each resource of a request.
 *
 * @throws {Error} The request is malformed, or beyond a limit.
 */
export function readRequest({ signal, body, isJson }: OtlpRequest): Batch[] {
	const read = isJson ? decodeJson : decode;
	switch (signal) {
		case 'traces':
			return batchesOf(read(signal, body).resourceSpans, ({ scopeSpans = [] }, service) => ({
				spans: spansOf(
					scopeSpans.flatMap(({ spans = [] }) => spans.map((span) => spanOf(span, service))),
				),
			}));
		case 'logs':
			return batchesOf(read(signal, body).resourceLogs, ({ scopeLogs = [] }, service) => ({
				lines: scopeLogs.flatMap(({ logRecords = [] }) =>
					logRecords.map((one) => lineOf(one, service)),
				),
			}));
		case 'metrics':
			return batchesOf(read(signal, body).resourceMetrics, ({ scopeMetrics = [] }) => ({
				metrics: scopeMetrics.flatMap(({ metrics = [] }) => metrics.map(metricOf)),
			}));
	}
}

function batchesOf<Part extends Pick<Message<'ResourceSpans'>, 'resource'>>(
	parts: readonly Part[] = [],
	contentOf: (part: Part, service: string) => Partial<Batch>,
): Batch[] {
	if (parts.length > limits.processes)
		throw new Error(`it has more than ${limits.processes} resources`);
	const batches = parts.map((part): Batch => {
		const entries = entriesOf(part.resource?.attributes);
		const given = Object.fromEntries(entries);
		const service = boundedName(given['service.name'] ?? 'unknown_service');
		const made = [service, given['host.name'], given['process.pid']].filter(Boolean).join('-');
		const resource = {
			...boundedAttributes(entries),
			'service.name': service,
			'service.instance.id': boundedName(given['service.instance.id'] ?? made),
		};
		return { resource, spans: spansOf([]), lines: [], metrics: [], ...contentOf(part, service) };
	});
	if (batches.reduce((sum, batch) => sum + rowsBytesOf(batch), 0) > limits.bodyRowsBytes)
		throw new Error('it has too many spans, lines or points. Send smaller batches');
	return batches;
}

/** About the size of an empty span, line or point in the store. A request needs only 2 bytes for a line. */
const rowBytes = 256;

/** Estimates the bytes that the store adds to a batch: its rows repeat the names of service and process. */
function rowsBytesOf({ resource, spans, lines, metrics }: Batch): number {
	const names = JSON.stringify([resource['service.name'], resource['service.instance.id']]);
	const pointCount = metrics.reduce((sum, { points }) => sum + points.length, 0);
	return (spans.shapeOf.length + lines.length + pointCount) * (rowBytes + Buffer.byteLength(names));
}

function spanOf(given: Message<'Span'>, service: string): SpanRow {
	const { traceId: trace = '', spanId: span = '', parentSpanId: parent = '', status } = given;
	if (!isId(trace, 32) || !isId(span, 16) || ![0, 16].includes(parent.length)) {
		throw new Error('a span needs a traceId of 16 bytes and a spanId of 8 bytes');
	}
	const exception = given.events?.findLast(({ name }) => name === 'exception');
	const {
		'peer.service': peer,
		'error.type': error,
		'flotilla.outcome': rejection,
		...attributes
	} = boundedAttributes([
		['error.message', status?.message || undefined],
		...entriesOf(exception?.attributes),
		...entriesOf(given.attributes),
	]);
	const failed = status?.code === statusError;
	const startMs = millisecondsOf(given.startTimeUnixNano);
	return {
		trace,
		span,
		parent,
		startMs,
		durationMs: Math.max(0, millisecondsOf(given.endTimeUnixNano) - startMs),
		shape: {
			service,
			failed,
			attributes,
			name: boundedName(given.name ?? ''),
			kind: spanKinds[given.kind ?? 0] ?? 'internal',
			peer: peer === undefined ? undefined : boundedName(peer),
			outcome: boundedName(
				failed ? (error ?? attributes['exception.type'] ?? 'error') : (rejection ?? 'ok'),
			),
		},
	};
}

function lineOf(record: Message<'LogRecord'>, service: string): Line {
	const { traceId = '', spanId = '' } = record;
	const severity = record.severityNumber || severities.info;
	return {
		timeMs: millisecondsOf(record.timeUnixNano || record.observedTimeUnixNano),
		level:
			(['error', 'warn', 'info'] as const).find((level) => severity >= severities[level]) ??
			'debug',
		service,
		message: boundedText(plainValue(record.body) ?? ''),
		...(isId(traceId, 32) && { traceId }),
		...(isId(spanId, 16) && { spanId }),
		fields: attributesOf(record),
	};
}

function metricOf(metric: Message<'Metric'>): Metric {
	const histogram = metric.histogram ?? metric.exponentialHistogram;
	const data = histogram ?? metric.sum ?? metric.gauge;
	const points: readonly (Message<'NumberPoint'> & Message<'HistogramPoint'>)[] =
		data?.dataPoints ?? [];
	const isDelta = data?.aggregationTemporality === temporality.delta;
	return {
		name: boundedName(metric.name ?? ''),
		unit: boundedName(metric.unit ?? ''),
		help: boundedName(metric.description ?? ''),
		kind: histogram ? 'histogram' : metric.sum?.isMonotonic || isDelta ? 'counter' : 'gauge',
		isDelta,
		points: points.map((point) => ({
			labels: attributesOf(point),
			startMs: millisecondsOf(point.startTimeUnixNano),
			timeMs: millisecondsOf(point.timeUnixNano),
			sum: point.sum ?? point.asDouble ?? point.asInt ?? 0,
			count: point.count ?? 0,
		})),
	};
}

function attributesOf({ attributes }: Message<'Resource'>): Attributes {
	return boundedAttributes(entriesOf(attributes));
}

function entriesOf(pairs: readonly Message<'KeyValue'>[] = []): [string, unknown][] {
	return pairs.map(({ key = '', value }) => [key, plainValue(value)]);
}

function plainValue(value: Message<'AnyValue'> = {}): unknown {
	if (value.arrayValue) return (value.arrayValue.values ?? []).map(plainValue);
	if (value.kvlistValue) return Object.fromEntries(entriesOf(value.kvlistValue.values));
	return value.stringValue ?? value.boolValue ?? value.intValue ?? value.doubleValue;
}

function isId(digits: string, length: number): boolean {
	return digits.length === length && /[^0]/.test(digits);
}

function millisecondsOf(nanoseconds = 0): number {
	if (nanoseconds >= 0 && nanoseconds < 2 ** 63) return nanoseconds / 1e6;
	throw new Error(`${nanoseconds} is no time`);
}
