import type { Clock } from '../host/clock.ts';
import type { RandomSource } from '../host/random.ts';
import { hexIn } from './hex.ts';

const layout = 'xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx';

/** Creates a UUID of version 7 (RFC 9562). UUIDs sort by the millisecond of their creation. */
export function uuidV7(clock: Clock, random: RandomSource): string {
	const timeMs = Math.max(0, Math.floor(clock.wallMs()));
	const a = 0x7000 | (random.uint32() & 0xfff);
	const b = 0x8000 | (random.uint32() & 0x3fff);
	const c = random.uint32();
	const d = random.uint32() & 0xffff;
	return hexIn(layout, [
		(timeMs / 0x10000) | 0,
		(timeMs << 16) | a,
		(b << 16) | (c >>> 16),
		(c << 16) | d,
	]);
}

/** Creates a UUID of version 8 (RFC 9562) from the first 16 of some random-looking bytes, such as a digest. */
export function uuidV8(bytes: Uint8Array): string {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
	const withVersion = (view.getInt32(4) & ~0xf000) | 0x8000;
	const withVariant = (view.getInt32(8) & 0x3fffffff) | 0x80000000;
	return hexIn(layout, [view.getInt32(0), withVersion, withVariant, view.getInt32(12)]);
}

/** The creation time of a UUIDv7 in milliseconds since 1970; `undefined` for any other text. */
export function timeOfUuidV7(text: string): number | undefined {
	const match = /^([0-9a-f]{8})-([0-9a-f]{4})-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i.exec(
		text,
	);
	return match === null ? undefined : Number.parseInt(`${match[1]}${match[2]}`, 16);
}
