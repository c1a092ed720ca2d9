import { limits } from './limits.ts';
import type { LogLine, Span } from './queries.ts';
import { repairedKey, repairedText } from './repair.ts';

export type Attributes = Span['attributes'];

/** Telemetry of one process on its way to a store. */
export interface Batch {
	/** Describes the process. It has `service.name` and `service.instance.id`. */
	readonly resource: Attributes;
	readonly spans: Spans;
	readonly lines: readonly Line[];
	readonly metrics: readonly Metric[];
}

/** A span without its ids and times. */
export type Shape = Pick<
	Span,
	'name' | 'kind' | 'service' | 'peer' | 'outcome' | 'failed' | 'attributes'
>;

/** Spans as columns. A busy store only counts most spans, so they never become objects. */
export interface Spans {
	readonly shapes: readonly Shape[];
	/** For each span its index in `shapes`. */
	readonly shapeOf: Uint32Array;
	/** For each span `idWords` words: see `idPlaces`. */
	readonly ids: Int32Array;
	/** For each span its start in milliseconds since 1970, and its duration. */
	readonly times: Float64Array;
}

export type Line = Omit<LogLine, 'id' | 'instance'>;

export interface Metric {
	readonly name: string;
	readonly unit: string;
	readonly help: string;
	readonly kind: 'counter' | 'gauge' | 'histogram';
	/** Whether points count since the last export, instead of since `startMs`. */
	readonly isDelta: boolean;
	readonly points: readonly Point[];
}

export interface Point {
	readonly labels: Attributes;
	readonly startMs: number;
	readonly timeMs: number;
	/** The value, or the sum of a histogram. */
	readonly sum: number;
	/** The count of a histogram, else 0. */
	readonly count: number;
	/** The counts in the buckets of the recorder. The store does not keep them. */
	readonly buckets?: readonly number[];
}

/** The layout of `SpanRing`: the first word of each id, and its number of words. */
export const idPlaces = { trace: [0, 4], span: [4, 2], parent: [6, 2] } as const;
export const idWords = 9;

export type IdName = keyof typeof idPlaces;

/** An id of a span in hexadecimal digits. */
export function idOf({ ids }: Spans, index: number, name: IdName): string {
	const [first, words] = idPlaces[name];
	const bytes = Buffer.allocUnsafe(words * 4);
	for (let word = 0; word < words; word++) {
		bytes.writeInt32BE(ids[index * idWords + first + word] as number, word * 4);
	}
	return bytes.toString('hex');
}

export function hasParent({ ids }: Spans, index: number): boolean {
	const at = index * idWords + idPlaces.parent[0];
	return ids[at] !== 0 || ids[at + 1] !== 0;
}

export function shapeAt({ shapes, shapeOf }: Spans, index: number): Shape {
	return shapes[shapeOf[index] as number] as Shape;
}

export function durationAt({ times }: Spans, index: number): number {
	return times[index * 2 + 1] as number;
}

/** A span as an object. An id that it lacks is empty. */
export interface SpanRow extends Readonly<Record<IdName, string>> {
	readonly shape: Shape;
	readonly startMs: number;
	readonly durationMs: number;
}

export function spansOf(rows: readonly SpanRow[]): Spans {
	const ids = new Int32Array(rows.length * idWords);
	for (const [index, { trace, span, parent }] of rows.entries()) {
		const bytes = Buffer.from(trace + span + parent, 'hex');
		for (let at = 0; at < bytes.length; at += 4)
			ids[index * idWords + at / 4] = bytes.readInt32BE(at);
	}
	return {
		shapes: rows.map(({ shape }) => shape),
		shapeOf: Uint32Array.from(rows.keys()),
		ids,
		times: new Float64Array(rows.flatMap(({ startMs, durationMs }) => [startMs, durationMs])),
	};
}

/** About the memory that spans take. */
export function bytesOf({ shapes, shapeOf, ids, times }: Spans): number {
	return JSON.stringify(shapes).length + shapeOf.byteLength + ids.byteLength + times.byteLength;
}

/** Cuts values to the limits, and repairs them. Nested ones become JSON. */
export function boundedAttributes(entries: readonly (readonly [string, unknown])[]): Attributes {
	return Object.fromEntries(
		entries
			.filter(([, value]) => value !== undefined)
			.slice(0, limits.attributes)
			.map(([name, value]) => [
				repairedKey(boundedName(name)),
				typeof value === 'boolean' || Number.isFinite(value)
					? (value as boolean | number)
					: boundedText(value),
			]),
	);
}

export function boundedName(value: unknown): string {
	return cut(String(value), limits.nameLength);
}

export function boundedText(value: unknown): string {
	try {
		const isNested = typeof value === 'object' && !(value instanceof Error);
		return cut(isNested ? JSON.stringify(value) : String(value), limits.textLength);
	} catch {
		return '(no JSON)';
	}
}

/** Copies, because a slice would keep the whole text in memory. */
function cut(text: string, length: number): string {
	return repairedText(text.length <= length ? text : Buffer.from(text.slice(0, length)).toString());
}
