import { FlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';

/** The kinds of frames, by their number on the wire. See docs/reference/wire.md. */
export const frameKind = {
	greeting: 1,
	hello: 2,
	welcome: 3,
	closing: 4,
	ping: 5,
	pong: 6,
	draining: 7,
	request: 16,
	cancel: 17,
	credit: 18,
	message: 19,
	reply: 32,
	rejection: 33,
	error: 34,
	item: 35,
	end: 36,
	replay: 37,
	seen: 38,
} as const;

export type FrameKind = (typeof frameKind)[keyof typeof frameKind];

/** Bytes, or text that is sent as UTF-8. */
export type Body = string | Uint8Array;

/** The length of the rest (4), the kind (1) and the number of the exchange (4). */
export const headBytes = 9;
export const lengthBytes = 4;
const firstBytes = 4_096;

const known: ReadonlySet<number> = new Set(Object.values(frameKind));
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Receives a frame. The body is a view: copy the parts that are needed after the call. */
export type TakeFrame = (kind: FrameKind, exchange: number, body: Uint8Array) => void;

/** Decodes the frames of a byte stream, whose chunks may split or join them. */
export class FrameReader {
	/** The largest length that a frame may announce. Small until the other side has authenticated. */
	maxBytes: number;
	/** The first part of an incomplete frame. */
	#rest: Uint8Array = new Uint8Array(0);
	#restBytes = 0;

	constructor(maxBytes: number) {
		this.maxBytes = maxBytes;
	}

	/**
	 * Calls `take` with each frame that `bytes` completes, in order. Buffers at most one frame and the bytes
	 * of one call.
	 *
	 * @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`: the rest of the stream cannot be decoded.
	 */
	read(bytes: Uint8Array, take: TakeFrame): void {
		let at = 0;
		while (this.#restBytes > 0 && at < bytes.length) at = this.#complete(bytes, at, take);
		while (at < bytes.length) {
			const available = bytes.length - at;
			const sizeBytes = available < lengthBytes ? undefined : this.#sizeAt(bytes, at);
			if (sizeBytes === undefined || available < sizeBytes) {
				this.#keep(bytes.subarray(at), sizeBytes);
				return;
			}
			this.#hand(bytes, at, sizeBytes, take);
			at += sizeBytes;
		}
	}

	/** Completes the buffered frame if possible. Returns the number of consumed bytes. */
	#complete(bytes: Uint8Array, at: number, take: TakeFrame): number {
		const known = this.#restBytes >= lengthBytes;
		const wanted = known ? this.#sizeAt(this.#rest, 0) : lengthBytes;
		const count = Math.min(wanted - this.#restBytes, bytes.length - at);
		this.#keep(bytes.subarray(at, at + count), wanted);
		if (known && this.#restBytes === wanted) {
			const frame = this.#rest;
			this.#restBytes = 0;
			this.#rest = new Uint8Array(0);
			this.#hand(frame, 0, wanted, take);
		} else if (this.#restBytes === lengthBytes) this.#sizeAt(this.#rest, 0);
		return at + count;
	}

	/** Buffers bytes. Grows with the received bytes, so that an announced length alone costs no memory. */
	#keep(bytes: Uint8Array, wanted: number | undefined): void {
		const needed = this.#restBytes + bytes.length;
		if (needed > this.#rest.length) {
			const roomy = Math.min(wanted ?? firstBytes, Math.max(needed, this.#rest.length * 2, 64));
			this.#rest = grown(this.#rest, Math.max(needed, roomy));
		}
		this.#rest.set(bytes, this.#restBytes);
		this.#restBytes = needed;
	}

	/** The size of the frame that begins at this offset. */
	#sizeAt(bytes: Uint8Array, at: number): number {
		const sizeBytes = readUint32(bytes, at);
		if (sizeBytes < headBytes - lengthBytes) throw malformed(`its length is ${sizeBytes}`);
		if (sizeBytes > this.maxBytes) {
			throw malformed(`its length is ${sizeBytes}, more than ${this.maxBytes}`);
		}
		return sizeBytes + lengthBytes;
	}

	#hand(bytes: Uint8Array, at: number, sizeBytes: number, take: TakeFrame): void {
		const kind = bytes[at + lengthBytes] as number;
		if (!known.has(kind)) throw malformed(`its kind is ${kind}`);
		const body = bytes.subarray(at + headBytes, at + sizeBytes);
		take(kind as FrameKind, readUint32(bytes, at + lengthBytes + 1), body);
	}
}

/** Frees a large buffer at once: the parts of a file would leave garbage faster than it is collected. */
function grown(bytes: Uint8Array, sizeBytes: number): Uint8Array {
	if (bytes.length >= 32_768)
		return new Uint8Array((bytes.buffer as ArrayBuffer).transferToFixedLength(sizeBytes));
	const larger = new Uint8Array(sizeBytes);
	larger.set(bytes);
	return larger;
}

/**
 * Decodes the text of a body.
 *
 * @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`
 */
export function textOf(body: Uint8Array): string {
	if (body.length === 0) return '';
	try {
		return decoder.decode(body);
	} catch {
		throw malformed('its body is not UTF-8');
	}
}

/** Splits the body of a request or message into the name of its handler and the rest. */
export function splitName(body: Uint8Array): readonly [name: string, rest: Uint8Array] {
	// Names are short and ASCII, so this is cheaper than a native search and a decoder.
	let name = '';
	for (let at = 0; at < body.length && at <= formatLimits.handlerNameLength; at++) {
		const byte = body[at] as number;
		if (byte === lineFeed && at > 0) return [name, body.subarray(at + 1)];
		if (byte === lineFeed || byte > 0x7f) break;
		name += String.fromCharCode(byte);
	}
	throw malformed('it names no handler');
}

export const lineFeed = 10;

/**
 * Parses a JSON body, unless it is nested too deeply for the functions that read its values.
 *
 * @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`
 */
export function parseBody(body: Uint8Array): unknown {
	const text = textOf(body);
	checkDepth(text);
	try {
		return JSON.parse(text);
	} catch {
		throw malformed('it is not JSON');
	}
}

function checkDepth(json: string): void {
	// Each level has two brackets.
	if (json.length <= formatLimits.frameDepth * 2) return;
	let depth = 0;
	for (let at = 0; at < json.length; at++) {
		const code = json.charCodeAt(at);
		if (code === quotationMark) at = endOfText(json, at + 1);
		// Brackets and braces differ in one bit.
		else if ((code | 0x20) === openingBrace) {
			if (++depth > formatLimits.frameDepth) {
				throw malformed(`it is nested deeper than ${formatLimits.frameDepth} levels`);
			}
		} else if ((code | 0x20) === closingBrace) depth--;
	}
}

/** Returns the position of the quotation mark that ends the string starting at `start`. */
function endOfText(json: string, start: number): number {
	let end = json.indexOf('"', start);
	while (end >= 0 && isEscaped(json, end)) end = json.indexOf('"', end + 1);
	return end < 0 ? json.length : end;
}

/** Whether an odd number of backslashes stands before this place. */
function isEscaped(json: string, place: number): boolean {
	let first = place;
	while (json.charCodeAt(first - 1) === backslash) first--;
	return (place - first) % 2 === 1;
}

const quotationMark = 0x22;
const backslash = 0x5c;
const openingBrace = 0x7b;
const closingBrace = 0x7d;

/** The error for a malformed frame, which ends its connection. */
export function malformed(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_FRAME_MALFORMED', `A frame is malformed: ${reason}.`);
}

function readUint32(bytes: Uint8Array, at: number): number {
	let value = 0;
	for (let index = 0; index < 4; index++) value = value * 256 + (bytes[at + index] as number);
	return value;
}
