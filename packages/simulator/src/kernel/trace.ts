import { crc32 } from 'node:zlib';
import { Latest } from './collections.ts';

/** A described event. */
export interface TraceEntry {
	/** Virtual time. */
	readonly atMs: number;
	/** The name of the machine, or `world`. */
	readonly machine: string;
	/** The kind of event: `timer`, `message`, `fault`, `sql`, ... */
	readonly kind: string;
	readonly text: string;
}

/** A value that can be hashed. */
export type Traced = string | number | Uint8Array;

/**
 * A rolling hash over all events. Runs with equal hashes were identical; checkpoints show where two
 * runs diverge. Described entries are optional, because they take time.
 */
export class Trace {
	readonly #entries: Latest<TraceEntry>;
	readonly #bits = new Float64Array(1);
	readonly #words = new Int32Array(this.#bits.buffer);
	#low = 0x2545_f491;
	#high = 0x4f6c_dd1d;
	#count = 0;
	readonly checkpoints: string[] = [];

	/** @param options.entries How many of the last entries to keep; 0 for none. */
	constructor({ entries }: { readonly entries: number }) {
		this.#entries = new Latest(entries);
	}

	/**
	 * Adds an event.
	 *
	 * @param digest The part that goes into the hash, besides time, machine and kind.
	 * @param describe Called only if entries are kept. Without it, there is no entry.
	 */
	record(
		atMs: number,
		machine: string,
		kind: string,
		digest: Traced,
		describe?: () => string,
	): void {
		this.#number(atMs);
		this.#text(machine);
		this.#text(kind);
		this.add(digest);
		if (++this.#count % CHECKPOINT_EVERY === 0) this.checkpoints.push(this.hash);
		if (!this.#entries.keeps || describe === undefined) return;
		this.#entries.add({ atMs, machine, kind, text: describe() });
	}

	/** Adds a value to the hash only, such as a random number. */
	add(digest: Traced): void {
		if (typeof digest === 'number') this.#number(digest);
		else if (digest.length > NATIVE_LENGTH) this.#word(crc32(digest) | 0);
		else if (typeof digest === 'string') this.#text(digest);
		else this.#bytes(digest);
	}

	/** Whether events need a description. */
	get keepsEntries(): boolean {
		return this.#entries.keeps;
	}

	/** 16 hexadecimal digits. */
	get hash(): string {
		return hex(this.#low) + hex(this.#high);
	}

	/** The number of events. */
	get count(): number {
		return this.#count;
	}

	get entries(): readonly TraceEntry[] {
		return this.#entries.items;
	}

	#word(word: number): void {
		this.#low = Math.imul(this.#low ^ word, 0x9e37_79b1);
		this.#low ^= this.#low >>> 15;
		this.#high = Math.imul(this.#high + word, 0x85eb_ca77) ^ this.#low;
		this.#high ^= this.#high >>> 13;
	}

	#number(value: number): void {
		this.#bits[0] = value;
		this.#word(this.#words[0] as number);
		this.#word(this.#words[1] as number);
	}

	#text(text: string): void {
		let index = 1;
		for (; index < text.length; index += 2) {
			this.#word(text.charCodeAt(index - 1) | (text.charCodeAt(index) << 16));
		}
		if (index === text.length) this.#word(text.charCodeAt(index - 1));
		this.#word(text.length);
	}

	#bytes(bytes: Uint8Array): void {
		for (let index = 0; index < bytes.length; index++) this.#word(bytes[index] as number);
		this.#word(~bytes.length);
	}
}

/** Beyond this length, a native checksum is faster than a loop. */
export const NATIVE_LENGTH = 48;

const CHECKPOINT_EVERY = 1_000;

function hex(value: number): string {
	return (value >>> 0).toString(16).padStart(8, '0');
}
