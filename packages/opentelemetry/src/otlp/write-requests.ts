import { bucketBoundsSeconds } from 'flotilla/internal';
import {
	type Attributes,
	type Batch,
	durationAt,
	hasParent,
	type IdName,
	idPlaces,
	idWords,
	type Line,
	type Metric,
	type Shape,
	type Spans,
	shapeAt,
} from '../batch.ts';
import { limits } from '../limits.ts';
import { encode } from './codec.ts';
import {
	type Message,
	messages,
	type Signal,
	severities,
	spanKinds,
	statusError,
	temporality,
} from './messages.ts';

/** The body of an OTLP request in protobuf. */
export interface WrittenRequest {
	readonly signal: Signal;
	readonly body: Uint8Array<ArrayBuffer>;
	/** The number of its spans, lines or metrics. */
	readonly count: number;
}

/** An encoded span, line or metric. */
interface Item {
	readonly service: string;
	readonly bytes: Uint8Array;
}

/** Writes a batch as requests of about 1 MiB at most. Each service is a resource, so backends show it as one. */
export function writeRequests({ resource, spans, lines, metrics }: Batch): WrittenRequest[] {
	const shapes = spans.shapes.map(shapeBytes);
	const items: Record<Signal, Item[]> = {
		traces: Array.from(spans.shapeOf, (shape, index) => ({
			service: shapeAt(spans, index).service,
			bytes: spanBytes(spans, index, shapes[shape] as Uint8Array),
		})),
		logs: lines.map((line) => ({ service: line.service, bytes: lineBytes(line) })),
		metrics: metrics.map((metric) => ({
			service: String(resource['service.name']),
			bytes: metricBytes(metric),
		})),
	};
	return (['traces', 'logs', 'metrics'] as const).flatMap((signal) =>
		portionsOf(items[signal]).map((portion) => ({
			signal,
			body: requestBytes(resource, portion),
			count: portion.length,
		})),
	);
}

function portionsOf(items: readonly Item[]): Item[][] {
	const portions: Item[][] = [];
	let roomBytes = 0;
	for (const item of items) {
		if (item.bytes.length > roomBytes) {
			portions.push([]);
			roomBytes = limits.packedBytes / 4;
		}
		portions.at(-1)?.push(item);
		roomBytes -= item.bytes.length;
	}
	return portions;
}

/** The requests of all three signals have the same field numbers around their items. */
function requestBytes(resource: Attributes, items: readonly Item[]): Uint8Array<ArrayBuffer> {
	return encode('traces', {
		resourceSpans: [...Map.groupBy(items, ({ service }) => service)].map(([service, own]) => ({
			resource: { attributes: pairsOf({ ...resource, 'service.name': service }) },
			scopeSpans: [{ spans: own.map(({ bytes }) => bytes) }],
		})),
	});
}

function shapeBytes({ name, kind, peer, outcome, failed, attributes }: Shape): Uint8Array {
	return encode('Span', {
		name,
		kind: spanKinds.lastIndexOf(kind),
		attributes: pairsOf({
			...attributes,
			...(peer !== undefined && { 'peer.service': peer }),
			...(outcome !== 'ok' && { [failed ? 'error.type' : 'flotilla.outcome']: outcome }),
		}),
		status: failed
			? { code: statusError, message: attributes['error.message']?.toString() }
			: undefined,
	});
}

/** Protobuf takes fields in any order, so ids and times follow the bytes that spans of one shape share. */
function spanBytes(spans: Spans, index: number, shape: Uint8Array): Uint8Array {
	const isChild = hasParent(spans, index);
	const bytes = Buffer.allocUnsafe(shape.length + (isChild ? 56 : 46));
	bytes.set(shape);
	let at = shape.length;
	const writeId = (field: number, name: IdName): void => {
		const [first, words] = idPlaces[name];
		bytes[at++] = (field << 3) | 2;
		bytes[at++] = words * 4;
		for (let word = first; word < first + words; word++) {
			at = bytes.writeInt32BE(spans.ids[index * idWords + word] as number, at);
		}
	};
	const writeTime = (field: number, timeMs: number): void => {
		bytes[at++] = (field << 3) | 1;
		at = bytes.writeUInt32LE((timeMs * 1e6) >>> 0, at);
		at = bytes.writeUInt32LE(((timeMs * 1e6) / 2 ** 32) >>> 0, at);
	};
	const { Span } = messages;
	const startMs = spans.times[index * 2] as number;
	writeId(Span.traceId[0], 'trace');
	writeId(Span.spanId[0], 'span');
	if (isChild) writeId(Span.parentSpanId[0], 'parent');
	writeTime(Span.startTimeUnixNano[0], startMs);
	writeTime(Span.endTimeUnixNano[0], startMs + durationAt(spans, index));
	return bytes;
}

function lineBytes({ timeMs, level, message, fields, traceId, spanId }: Line): Uint8Array {
	return encode('LogRecord', {
		traceId,
		spanId,
		timeUnixNano: timeMs * 1e6,
		severityNumber: severities[level],
		severityText: level,
		body: { stringValue: message },
		attributes: pairsOf(fields),
	});
}

const packedBounds = new Uint8Array(Float64Array.from(bucketBoundsSeconds).buffer);

function metricBytes({ name, unit, help, kind, points }: Metric): Uint8Array {
	const dataPoints = points.map(({ labels, startMs, timeMs, sum, count, buckets }) => ({
		attributes: pairsOf(labels),
		startTimeUnixNano: startMs * 1e6,
		timeUnixNano: timeMs * 1e6,
		...(buckets === undefined
			? { asDouble: sum }
			: {
					sum,
					count,
					packedBounds,
					packedCounts: new Uint8Array(BigUint64Array.from(buckets, BigInt).buffer),
				}),
	}));
	const summed = { dataPoints, aggregationTemporality: temporality.cumulative };
	const data = {
		gauge: { gauge: { dataPoints } },
		counter: { sum: { ...summed, isMonotonic: true } },
		histogram: { histogram: summed },
	};
	return encode('Metric', { name, unit, description: help, ...data[kind] });
}

function pairsOf(attributes: Attributes): Message<'KeyValue'>[] {
	return Object.entries(attributes).map(([key, value]) => ({ key, value: anyValue(value) }));
}

function anyValue(value: Attributes[string]): Message<'AnyValue'> {
	if (typeof value === 'string') return { stringValue: value };
	if (typeof value === 'boolean') return { boolValue: value };
	return Number.isSafeInteger(value) ? { intValue: value } : { doubleValue: value };
}
