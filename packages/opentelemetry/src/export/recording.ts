import { hostname } from 'node:os';
import { errorTable } from 'flotilla';
import type { LogRecord } from 'flotilla/engine';
import type { FeatureParts } from 'flotilla/feature';
import { isErrorCode, type SpanShape, serviceOfRecord } from 'flotilla/internal';
import {
	type Attributes,
	type Batch,
	boundedAttributes,
	boundedName,
	boundedText,
	type Line,
	type Metric,
	type Spans,
} from '../batch.ts';
import { limits } from '../limits.ts';

/** Describes a start of an app. */
export interface RunIdentity {
	/** The same for all processes that start together. Default: a new one. */
	readonly run?: string | undefined;
	/** The version of the app, which alerts name. */
	readonly release?: string | undefined;
}

/** Messages whose lines say no more than their spans. */
const routineMessages = new Set(['request', 'call', 'transaction', 'read', 'delivery']);
/** A wall clock that has moved further than this against the monotonic one has been set. */
const driftMaxMs = 20;

/** Takes from the recorder of a process all that is new. */
export class Recording {
	readonly #parts: FeatureParts;
	/** The name for telemetry that belongs to no service. */
	readonly #name: string;
	readonly #resource: Attributes;
	#cursor = 0;
	#lines: Line[] = [];
	#routineRoom = limits.routineLinesPerSecond * 10;
	/** The wall clock at 0 of the monotonic one. It stays, because whole milliseconds would shift spans against each other. */
	#originMs = performance.timeOrigin;

	constructor(parts: FeatureParts, { run = crypto.randomUUID(), release }: RunIdentity) {
		const { app, services, peers, telemetry } = parts;
		const names = services.map(({ contract }) => contract.name);
		this.#parts = parts;
		this.#name = names.length > 1 ? app.name : (names[0] ?? 'gateway');
		this.#resource = {
			'service.name': this.#name,
			'service.namespace': app.name,
			'service.instance.id': peers.instance,
			...(release !== undefined && { 'service.version': release }),
			'host.name': hostname(),
			'process.pid': process.pid,
			'flotilla.run.id': run,
			'flotilla.services': names.join(),
		};
		telemetry.followLogs((record) => this.#follow(record));
	}

	take(withMetrics: boolean): Batch {
		const lines = this.#lines;
		this.#lines = [];
		const refill = (limits.routineLinesPerSecond * limits.exportMs) / 1_000;
		this.#routineRoom = Math.min(this.#routineRoom + refill, limits.routineLinesPerSecond * 10);
		return {
			resource: { ...this.#resource, ...this.#parts.telemetry.resource },
			spans: this.#spans(),
			lines,
			metrics: withMetrics ? this.#metrics() : [],
		};
	}

	/** Counts spans, lines and metrics that no collector will get. */
	dropped(reason: string, count: number): void {
		const help = 'Spans, log lines and metrics that did not reach the collector.';
		this.#parts.telemetry.metrics.counter('flotilla.telemetry.dropped', help, { reason }).value +=
			count;
	}

	#follow({ timeMs, level, message, fields }: LogRecord): void {
		const isMinor = level === 'info' || level === 'debug';
		if (isMinor && routineMessages.has(message) && 'duration_ms' in fields) {
			if (this.#routineRoom < 1) return;
			this.#routineRoom--;
		}
		// Warnings and errors have room that other lines cannot take.
		if (this.#lines.length >= limits.exportLogLines / (isMinor ? 2 : 1)) {
			this.dropped('too many lines', 1);
			return;
		}
		const { trace_id: traceId, span_id: spanId, service: _, ...others } = fields;
		this.#lines.push({
			timeMs,
			level,
			message: boundedText(message),
			service: boundedName(serviceOfRecord(fields) || this.#name),
			...(typeof traceId === 'string' && typeof spanId === 'string' && { traceId, spanId }),
			fields: boundedAttributes(Object.entries(others)),
		});
	}

	#spans(): Spans {
		const { telemetry, host } = this.#parts;
		const { shapes, ids, times, overwritten, cursor } = telemetry.spans.since(this.#cursor);
		this.#cursor = cursor;
		if (overwritten > 0) this.dropped('too many spans', overwritten);
		const originMs = host.clock.wallMs() - host.clock.monotonicMs();
		if (Math.abs(originMs - this.#originMs) > driftMaxMs) this.#originMs = originMs;
		const places = new Map<SpanShape, number>();
		const shapeOf = new Uint32Array(shapes.length);
		for (let index = 0; index < shapes.length; index++) {
			const shape = shapes[index] as SpanShape;
			shapeOf[index] = places.get(shape) ?? places.set(shape, places.size).size - 1;
			times[index * 2] =
				this.#originMs + (times[index * 2] as number) - (times[index * 2 + 1] as number);
		}
		const distinct = [...places.keys()].map((shape) => ({
			name: boundedName(shape.name),
			kind: shape.kind,
			service: boundedName(shape.service ?? this.#name),
			peer: shape.peer && boundedName(shape.peer),
			outcome: boundedName(shape.outcome),
			failed: hasFailed(shape),
			attributes: boundedAttributes(Object.entries(shape.attributes)),
		}));
		return { shapes: distinct, shapeOf, ids, times };
	}

	#metrics(): Metric[] {
		const timeMs = this.#parts.host.clock.wallMs();
		return this.#parts.telemetry.metrics
			.read()
			.map(({ series, ...metric }) => ({
				...metric,
				name: boundedName(metric.name),
				isDelta: false,
				points: series.flatMap(({ labels, value }) => {
					const point = {
						labels: boundedAttributes(Object.entries(labels)),
						timeMs,
						startMs: performance.timeOrigin,
					};
					if (!('counts' in value)) return [{ ...point, sum: value.value, count: 0 }];
					const { sumMs, count, counts } = value;
					return count === 0 ? [] : [{ ...point, sum: sumMs / 1_000, count, buckets: [...counts] }];
				}),
			}))
			.filter(({ points }) => points.length > 0);
	}
}

/** Distinguishes failures from rejections, such as a declared error or invalid input, which are correct responses. */
function hasFailed({ outcome, attributes }: SpanShape): boolean {
	if (Number(attributes['http.response.status_code']) >= 500) return true;
	if (outcome === 'ok') return false;
	// A delivery has no caller to reject.
	if (outcome === 'exception' || 'messaging.destination.name' in attributes) return true;
	return isErrorCode(outcome) && errorTable[outcome].status >= 500;
}
