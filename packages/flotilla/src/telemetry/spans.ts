import { TraceContext } from '../context/trace-context.ts';

export type SpanKind = 'server' | 'client' | 'internal' | 'producer' | 'consumer';

/** A span without its ids and times. Spans of the same operation share one, so recording allocates nothing. */
export interface SpanShape {
	readonly name: string;
	readonly kind: SpanKind;
	/** The service that did the work; `gateway` for HTTP requests. Absent for work outside any service. */
	readonly service?: string | undefined;
	/** The caller of a server or consumer, else the callee. */
	readonly peer?: string | undefined;
	/** `ok`, or the code of the error that ended it. */
	readonly outcome: string;
	/** At most 8, with OpenTelemetry's names. Only the platform sets them. */
	readonly attributes: Readonly<Record<string, string | number | boolean>>;
}

/** A finished operation of a trace. */
export interface Span extends SpanShape {
	readonly trace: TraceContext;
	/** The end, on the monotonic clock of this process. */
	readonly endMs: number;
	readonly durationMs: number;
}

/** Copies of spans as columns, oldest first. */
export interface NewSpans {
	readonly shapes: readonly SpanShape[];
	/** For each span the words of `TraceContext.write`: 4 of the trace, 2 of the span, 2 of its parent, 1 of flags. */
	readonly ids: Int32Array;
	/** For each span `endMs` and `durationMs`. */
	readonly times: Float64Array;
	/** The number of spans after the given cursor that newer ones have replaced. */
	readonly overwritten: number;
	/** The cursor for the next call. */
	readonly cursor: number;
}

/**
 * The latest finished spans of a process, in memory; new ones replace the oldest. Stored as columns,
 * because an object for each span would cost the garbage collector more than the call itself.
 */
export class SpanRing {
	readonly #capacity: number;
	readonly #shapes: SpanShape[] = [];
	readonly #states: (string | undefined)[] = [];
	/** They grow up to the capacity, because the processes of tests and simulations record few spans. */
	#ids = new Int32Array(0);
	#times = new Float64Array(0);
	/** The number of spans added so far. */
	#added = 0;

	/** @param capacity The number of spans to keep: 1 to 1_000_000. */
	constructor(capacity: number) {
		this.#capacity = capacity;
	}

	add(shape: SpanShape, trace: TraceContext, endMs: number, durationMs: number): void {
		const place = this.#added % this.#capacity;
		if (place * 2 === this.#times.length) this.#grow(place);
		this.#shapes[place] = shape;
		this.#states[place] = trace.state;
		trace.write(this.#ids, place * TraceContext.words);
		this.#times[place * 2] = endMs;
		this.#times[place * 2 + 1] = durationMs;
		this.#added++;
	}

	#grow(size: number): void {
		const grown = Math.min(Math.max(size * 4, 64), this.#capacity);
		const [ids, times] = [this.#ids, this.#times];
		this.#ids = new Int32Array(grown * TraceContext.words);
		this.#times = new Float64Array(grown * 2);
		this.#ids.set(ids);
		this.#times.set(times);
	}

	/** The spans that were added after a cursor; 0 is the first cursor. */
	since(cursor: number): NewSpans {
		const count = Math.min(this.#added - cursor, this.#capacity);
		const from = (this.#added - count) % this.#capacity;
		const to = Math.min(from + count, this.#capacity);
		const wrapped = count - (to - from);
		const copy = <Column extends Int32Array | Float64Array>(all: Column, into: Column): Column => {
			const width = into.length / Math.max(count, 1);
			into.set(all.subarray(from * width, to * width));
			into.set(all.subarray(0, wrapped * width), (to - from) * width);
			return into;
		};
		return {
			shapes: this.#shapes.slice(from, to).concat(this.#shapes.slice(0, wrapped)),
			ids: copy(this.#ids, new Int32Array(count * TraceContext.words)),
			times: copy(this.#times, new Float64Array(count * 2)),
			overwritten: this.#added - cursor - count,
			cursor: this.#added,
		};
	}

	/** The spans, oldest first. */
	list(): readonly Span[] {
		const { shapes, ids, times, overwritten } = this.since(0);
		return shapes.map((shape, index) => {
			const state = this.#states[(overwritten + index) % this.#capacity];
			return {
				...shape,
				trace: TraceContext.read(ids, index * TraceContext.words, state),
				endMs: times[index * 2] as number,
				durationMs: times[index * 2 + 1] as number,
			};
		});
	}
}
