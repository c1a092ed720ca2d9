import type { RandomSource } from '../host/random.ts';
import { hexIn, wordOfHex } from './hex.ts';

/**
 * The place of one span in a trace (W3C Trace Context, level 1). Every call has one, so identifiers are
 * stored as numbers and converted to text only on demand.
 */
export class TraceContext {
	/** The number of words that `write` writes. */
	static readonly words = 9;

	// Signed, because V8 stores only small integers inside the object.
	readonly #a: number;
	readonly #b: number;
	readonly #c: number;
	readonly #d: number;
	readonly #spanHigh: number;
	readonly #spanLow: number;
	/** The parent span; both 0 at the root. Stored as numbers, so that no chain of spans stays in memory. */
	readonly #parentHigh: number;
	readonly #parentLow: number;
	readonly sampled: boolean;
	/** The `tracestate` header as received, if it is valid and has at most 512 characters. */
	readonly state: string | undefined;

	private constructor(
		a: number,
		b: number,
		c: number,
		d: number,
		spanHigh: number,
		spanLow: number,
		parentHigh: number,
		parentLow: number,
		sampled: boolean,
		state: string | undefined,
	) {
		this.#a = a | 0;
		this.#b = b | 0;
		this.#c = c | 0;
		this.#d = d | 0;
		this.#spanHigh = spanHigh | 0;
		this.#spanLow = spanLow | 0;
		this.#parentHigh = parentHigh | 0;
		this.#parentLow = parentLow | 0;
		this.sampled = sampled;
		this.state = state;
	}

	/** Reads what `write` wrote at `offset`. The state is separate, because most traces have none. */
	static read(words: Int32Array, offset: number, state: string | undefined): TraceContext {
		const [a = 0, b = 0, c = 0, d = 0, high = 0, low = 0, ...rest] = words.subarray(
			offset,
			offset + TraceContext.words,
		);
		const [parentHigh = 0, parentLow = 0, sampled = 0] = rest;
		return new TraceContext(a, b, c, d, high, low, parentHigh, parentLow, sampled === 1, state);
	}

	/** Writes everything but the state, for `read`. */
	write(words: Int32Array, offset: number): void {
		words[offset] = this.#a;
		words[offset + 1] = this.#b;
		words[offset + 2] = this.#c;
		words[offset + 3] = this.#d;
		words[offset + 4] = this.#spanHigh;
		words[offset + 5] = this.#spanLow;
		words[offset + 6] = this.#parentHigh;
		words[offset + 7] = this.#parentLow;
		words[offset + 8] = this.sampled ? 1 : 0;
	}

	/** Reads what `writeIds` wrote at `at`; `undefined` when an id is all zeros. Drops an invalid `tracestate`. */
	static readIds(
		bytes: DataView,
		at: number,
		{ sampled, tracestate }: { sampled: boolean; tracestate: string | undefined },
	): TraceContext | undefined {
		const a = bytes.getInt32(at);
		const b = bytes.getInt32(at + 4);
		const c = bytes.getInt32(at + 8);
		const d = bytes.getInt32(at + 12);
		const high = bytes.getInt32(at + 16);
		const low = bytes.getInt32(at + 20);
		if ((a | b | c | d) === 0 || (high | low) === 0) return undefined;
		return new TraceContext(a, b, c, d, high, low, 0, 0, sampled, validState(tracestate));
	}

	/** Writes the 16 bytes of the trace id and the 8 bytes of the span id. */
	writeIds(bytes: DataView, at: number): void {
		bytes.setInt32(at, this.#a);
		bytes.setInt32(at + 4, this.#b);
		bytes.setInt32(at + 8, this.#c);
		bytes.setInt32(at + 12, this.#d);
		bytes.setInt32(at + 16, this.#spanHigh);
		bytes.setInt32(at + 20, this.#spanLow);
	}

	/** Creates the first span of a new trace. */
	static root(random: RandomSource): TraceContext {
		// The identifier must not be all zeros. The cheapest way is one part that is never zero.
		return new TraceContext(
			random.uint32(),
			random.uint32(),
			random.uint32(),
			random.uint32() || 1,
			random.uint32(),
			random.uint32() || 1,
			0,
			0,
			true,
			undefined,
		);
	}

	/** Creates a child span. */
	child(random: RandomSource): TraceContext {
		return new TraceContext(
			this.#a,
			this.#b,
			this.#c,
			this.#d,
			random.uint32(),
			random.uint32() || 1,
			this.#spanHigh,
			this.#spanLow,
			this.sampled,
			this.state,
		);
	}

	/** Parses a `traceparent` header; `undefined` when it is invalid. */
	static parse(traceparent: string | undefined, tracestate?: string): TraceContext | undefined {
		const text = traceparent ?? '';
		if (text[2] !== '-' || text[35] !== '-' || text[52] !== '-') return undefined;
		const version = wordOfHex(text, 0, 2);
		// A later version may have more fields.
		if (version === 0xff || (text.length > 55 && (version === 0 || text[55] !== '-')))
			return undefined;
		const a = wordOfHex(text, 3);
		const b = wordOfHex(text, 11);
		const c = wordOfHex(text, 19);
		const d = wordOfHex(text, 27);
		const high = wordOfHex(text, 36);
		const low = wordOfHex(text, 44);
		const flags = wordOfHex(text, 53, 2);
		if (Number.isNaN(version + a + b + c + d + high + low + flags)) return undefined;
		if ((a | b | c | d) === 0 || (high | low) === 0) return undefined;
		return new TraceContext(a, b, c, d, high, low, 0, 0, (flags & 1) === 1, validState(tracestate));
	}

	/** 32 hexadecimal digits. */
	get traceId(): string {
		return hexIn(traceLayout, [this.#a, this.#b, this.#c, this.#d]);
	}

	/** 16 hexadecimal digits. */
	get spanId(): string {
		return hexIn(spanLayout, [this.#spanHigh, this.#spanLow]);
	}

	/** 16 hexadecimal digits; `undefined` at the root. */
	get parentSpanId(): string | undefined {
		if (this.#parentHigh === 0 && this.#parentLow === 0) return undefined;
		return hexIn(spanLayout, [this.#parentHigh, this.#parentLow]);
	}

	/** The `traceparent` header for requests that this span causes. */
	get traceparent(): string {
		const words = [this.#a, this.#b, this.#c, this.#d, this.#spanHigh, this.#spanLow];
		return hexIn(this.sampled ? sampledLayout : unsampledLayout, words);
	}

	/** The headers for requests that this span causes. */
	get headers(): Readonly<Record<string, string>> {
		const { traceparent, state } = this;
		return state === undefined ? { traceparent } : { traceparent, tracestate: state };
	}
}

const traceLayout = 'x'.repeat(32);
const spanLayout = 'x'.repeat(16);
const sampledLayout = `00-${traceLayout}-${spanLayout}-01`;
const unsampledLayout = `00-${traceLayout}-${spanLayout}-00`;

const stateMembersMax = 32;
const stateKey = /^[a-z0-9][a-z0-9_*/@-]{0,255}$/;
/** Printable ASCII without comma and equals sign, not ending in a space. */
const stateValue = /^[\x20-\x2b\x2d-\x3c\x3e-\x7e]{0,255}[\x21-\x2b\x2d-\x3c\x3e-\x7e]$/;

function validState(tracestate: string | undefined): string | undefined {
	return tracestate !== undefined && isTraceState(tracestate) ? tracestate : undefined;
}

/** Whether a `tracestate` header is valid (W3C Trace Context, level 2), and short enough to be carried along. */
function isTraceState(text: string): boolean {
	if (text.length > 512) return false;
	const members = text.split(',').map((member) => member.replaceAll(/^[ \t]+|[ \t]+$/g, ''));
	const keys = new Set<string>();
	for (const member of members) {
		if (member === '') continue;
		const at = member.indexOf('=');
		const key = member.slice(0, at);
		if (at < 0 || keys.has(key) || !stateKey.test(key)) return false;
		if (!stateValue.test(member.slice(at + 1))) return false;
		keys.add(key);
	}
	return keys.size > 0 && members.length <= stateMembersMax;
}
