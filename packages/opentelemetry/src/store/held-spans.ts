import { bytesOf, type IdName, idPlaces, idWords, type Spans } from '../batch.ts';
import { limits } from '../limits.ts';

/** Spans with their origin. */
export interface Arrival extends Spans {
	readonly instance: string;
	/** When they left the recorder, on the collector's clock. */
	readonly atMs: number;
}

export interface SpanPlace {
	readonly spans: Arrival;
	readonly index: number;
}

/** A hash of an id in 30 bits, which V8 keeps without an allocation. */
export function keyOf({ ids }: Spans, index: number, name: IdName): number {
	const place = idPlaces[name];
	const first = index * idWords + place[0];
	let key = 0;
	for (let at = first; at < first + place[1]; at++) {
		key = Math.imul(key ^ (ids[at] as number), 0x9e3779b1);
		key ^= key >>> 15;
	}
	return key >>> 2;
}

const capacity = limits.heldSpans;

/** A hash table over a ring: each span links to the one before it in its bucket. Overwriting needs no removal. */
class Chains {
	readonly #latest = new Float64Array(capacity);
	readonly #before = new Float64Array(capacity);

	add(key: number, serial: number): void {
		this.#before[serial % capacity] = this.#latest[key % capacity] as number;
		this.#latest[key % capacity] = serial;
	}

	/** The serial numbers in the bucket of a key, newest first. */
	serials(key: number, oldest: number, countMax: number): number[] {
		const found: number[] = [];
		let serial = this.#latest[key % capacity] as number;
		for (
			;
			serial >= oldest && found.length < countMax;
			serial = this.#before[serial % capacity] as number
		) {
			found.push(serial);
		}
		return found;
	}
}

/** The latest spans of all processes. They wait here because a later span may give a reason to keep their trace. */
export class HeldSpans {
	readonly #chains = { trace: new Chains(), span: new Chains() };
	/** By the serial number of their first span, oldest first. */
	readonly #arrivals = new Map<number, { readonly spans: Arrival; readonly sizeBytes: number }>();
	readonly #firstOf = new Float64Array(capacity);
	#oldest = 1;
	#next = 1;
	#sizeBytes = 0;

	add(spans: Arrival): void {
		const first = this.#next;
		const sizeBytes = bytesOf(spans) + arrivalBytes;
		this.#arrivals.set(first, { spans, sizeBytes });
		this.#sizeBytes += sizeBytes;
		for (let index = 0; index < spans.shapeOf.length; index++) {
			const serial = this.#next++;
			this.#firstOf[serial % capacity] = first;
			this.#chains.trace.add(keyOf(spans, index, 'trace'), serial);
			this.#chains.span.add(keyOf(spans, index, 'span'), serial);
		}
		for (const [serial, held] of this.#arrivals) {
			if (this.#sizeBytes <= limits.heldBytes && this.#next - serial <= capacity) break;
			this.#arrivals.delete(serial);
			this.#sizeBytes -= held.sizeBytes;
			this.#oldest = serial + held.spans.shapeOf.length;
		}
	}

	/** The spans whose id, or the id of whose trace, has this key. */
	find(name: 'trace' | 'span', key: number): SpanPlace[] {
		const countMax = name === 'trace' ? 2 * limits.traceSpans : 32;
		return this.#chains[name]
			.serials(key, this.#oldest, countMax)
			.map((serial) => {
				const first = this.#firstOf[serial % capacity] as number;
				return { spans: this.#arrivals.get(first)?.spans as Arrival, index: serial - first };
			})
			.filter(({ spans, index }) => keyOf(spans, index, name) === key);
	}
}

/** About the memory of the objects around the columns. */
const arrivalBytes = 1_024;
