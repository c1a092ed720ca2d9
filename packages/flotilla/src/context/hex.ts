/** A table is several times faster than `toString(16)`, and every command needs some digests as text. */
const digits = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Returns two lower-case hexadecimal digits for each byte. */
export function hex(bytes: Uint8Array): string {
	let text = '';
	for (const byte of bytes) text += digits[byte];
	return text;
}

/** Returns the eight lower-case hexadecimal digits of a 32-bit word. */
export function hexOfWord(word: number): string {
	const byte = (shift: number): string => digits[(word >>> shift) & 0xff] as string;
	return byte(24) + byte(16) + byte(8) + byte(0);
}
