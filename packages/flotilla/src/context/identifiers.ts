import type { Clock } from '../host/clock.ts';
import type { RandomSource } from '../host/random.ts';
import { hex, hexOfWord } from './hex.ts';

/** Creates a UUID of version 7 (RFC 9562). UUIDs sort by the millisecond of their creation. */
export function uuidV7(clock: Clock, random: RandomSource): string {
	const time = Math.max(0, Math.floor(clock.wallMs())).toString(16).padStart(12, '0');
	const a = lastDigits(random.uint32() & 0xfff, 3);
	const b = lastDigits(0x8000 | (random.uint32() & 0x3fff), 4);
	const c = lastDigits(random.uint32(), 8) + lastDigits(random.uint32() & 0xffff, 4);
	return `${time.slice(0, 8)}-${time.slice(8)}-7${a}-${b}-${c}`;
}

/** Creates a UUID of version 8 (RFC 9562) from the first 16 of some random-looking bytes, such as a digest. */
export function uuidV8(bytes: Uint8Array): string {
	const digits = hex(bytes);
	const variant = lastDigits(0x8 | (Number.parseInt(digits.slice(16, 17), 16) & 0x3), 1);
	const parts = [
		digits.slice(0, 8),
		digits.slice(8, 12),
		`8${digits.slice(13, 16)}`,
		`${variant}${digits.slice(17, 20)}`,
		digits.slice(20, 32),
	];
	return parts.join('-');
}

/** The creation time of a UUIDv7 in milliseconds since 1970; `undefined` for any other text. */
export function timeOfUuidV7(text: string): number | undefined {
	const match = /^([0-9a-f]{8})-([0-9a-f]{4})-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i.exec(
		text,
	);
	return match === null ? undefined : Number.parseInt(`${match[1]}${match[2]}`, 16);
}

function lastDigits(value: number, digits: number): string {
	return hexOfWord(value).slice(-digits);
}
