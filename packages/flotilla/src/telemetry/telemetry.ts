import { currentContext } from '../context/current.ts';
import type { TraceContext } from '../context/trace-context.ts';
import type { Clock } from '../host/clock.ts';
import type { LogLevel, LogRecord, LogSink } from '../host/logs.ts';
import type { Histogram } from './histogram.ts';
import { telemetryLimits } from './limits.ts';
import { Metrics } from './metrics.ts';
import { SpanRing, type SpanShape } from './spans.ts';

const severity: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

export interface TelemetryOptions {
	readonly clock: Clock;
	readonly logs: LogSink;
	/** The lowest level of log records that are written. Default: `info`. */
	readonly logLevel?: LogLevel;
	/** The number of finished spans kept in memory. Default: 8_192. */
	readonly spanCapacity?: number;
}

/** Records spans, metrics and log lines, which share their trace ids. */
export class Telemetry {
	readonly metrics: Metrics = new Metrics();
	readonly spans: SpanRing;
	/** Describes this process to collectors, with OpenTelemetry's names. */
	readonly resource: Record<string, string> = {};
	readonly #followers: ((record: LogRecord) => void)[] = [];
	readonly #clock: Clock;
	readonly #logs: LogSink;
	readonly #minimum: number;

	constructor(options: TelemetryOptions) {
		this.#clock = options.clock;
		this.#logs = options.logs;
		this.#minimum = severity[options.logLevel ?? 'info'];
		this.spans = new SpanRing(options.spanCapacity ?? 8_192);
	}

	/** Whether records of this level are written. Check it before creating an expensive one. */
	logs(level: LogLevel): boolean {
		return severity[level] >= this.#minimum;
	}

	/** Writes a log line with the ids of `trace`, by default that of the current context. */
	log(
		level: LogLevel,
		message: string,
		fields: Readonly<Record<string, unknown>> = {},
		trace: TraceContext | undefined = currentContext()?.trace,
	): void {
		if (severity[level] < this.#minimum) return;
		const ids = trace === undefined ? {} : { trace_id: trace.traceId, span_id: trace.spanId };
		const record = {
			timeMs: this.#clock.wallMs(),
			level,
			message,
			// Add the ids last, so that no field can replace them.
			fields: { ...fields, ...ids },
		};
		this.#logs.write(record);
		for (const follower of this.#followers) follower(record);
	}

	/** Hands each further log record to `follower` too, which must not throw. */
	followLogs(follower: (record: LogRecord) => void): void {
		this.#followers.push(follower);
	}

	/** Resolves when all log lines so far have left the process. */
	flush(): Promise<void> {
		return this.#logs.flush();
	}

	/** Creates the recorder of a repeated operation: spans, rate, errors and duration. */
	activity(definition: ActivityDefinition): Activity {
		return new Activity(this, this.#clock, definition);
	}
}

export interface ActivityDefinition extends Pick<SpanShape, 'kind' | 'service' | 'peer'> {
	/** The name in spans and log lines: `orders@1/place`. */
	readonly name: string;
	/** OpenTelemetry's name of the duration metric. */
	readonly metric: string;
	readonly help: string;
	/** The labels of the metric, which are attributes of the span too. */
	readonly labels: Readonly<Record<string, string>>;
	/** Further attributes of the span. */
	readonly attributes?: SpanShape['attributes'];
	/** The log message, and its level after a success. */
	readonly message: string;
	readonly level?: LogLevel;
}

/** See `Telemetry.activity`. */
export class Activity {
	readonly #telemetry: Telemetry;
	readonly #clock: Clock;
	readonly #definition: ActivityDefinition;
	/** Histograms by outcome, which saves looking up labels. */
	readonly #durations = new Map<string, Histogram>();
	readonly #ok: Histogram;
	readonly #shape: SpanShape;
	/** The line of an outgoing call names its own service, because its name begins with that of the callee. */
	readonly #caller: { readonly service: string } | undefined;
	readonly #level: LogLevel;

	constructor(telemetry: Telemetry, clock: Clock, definition: ActivityDefinition) {
		this.#telemetry = telemetry;
		this.#clock = clock;
		this.#definition = definition;
		this.#level = definition.level ?? 'info';
		this.#ok = this.#histogram('ok');
		const { name, kind, service, peer, labels } = definition;
		const attributes = { ...labels, ...definition.attributes };
		// A failure adds one.
		if (Object.keys(attributes).length >= telemetryLimits.spanAttributes) {
			throw new TypeError(
				`The spans of ${name} would have more than ${telemetryLimits.spanAttributes} attributes.`,
			);
		}
		this.#shape = { name, kind, service, peer, outcome: 'ok', attributes };
		this.#caller = service && (kind === 'client' || kind === 'producer') ? { service } : undefined;
	}

	/**
	 * Records an operation that has just ended.
	 *
	 * @param startMs Its start, on the monotonic clock.
	 * @param outcome `ok`, or the code of the error that ended it.
	 * @param level The level of the log line after an error. Default: `warn`.
	 */
	ended(
		trace: TraceContext,
		startMs: number,
		outcome: string,
		fields?: Readonly<Record<string, unknown>>,
		level: LogLevel = outcome === 'ok' ? this.#level : 'warn',
	): void {
		const { name, message } = this.#definition;
		const durationMs = this.#clock.monotonicMs() - startMs;
		(outcome === 'ok' ? this.#ok : this.#histogram(outcome)).record(durationMs);
		const shape = outcome === 'ok' ? this.#shape : this.#shapeAfter(outcome, fields?.error);
		this.#telemetry.spans.add(shape, trace, startMs + durationMs, durationMs);
		if (!this.#telemetry.logs(level)) return;
		const timing = { name, outcome, duration_ms: Math.round(durationMs * 1_000) / 1_000 };
		this.#telemetry.log(level, message, { ...timing, ...this.#caller, ...fields }, trace);
	}

	#shapeAfter(outcome: string, error: unknown): SpanShape {
		const reported = typeof error === 'string' && {
			'error.message': error.slice(0, telemetryLimits.spanErrorLength),
		};
		return { ...this.#shape, outcome, attributes: { ...this.#shape.attributes, ...reported } };
	}

	#histogram(outcome: string): Histogram {
		let found = this.#durations.get(outcome);
		if (found === undefined) {
			const { metric, help, labels } = this.#definition;
			found = this.#telemetry.metrics.histogram(metric, help, { ...labels, outcome });
			this.#durations.set(outcome, found);
		}
		return found;
	}
}
