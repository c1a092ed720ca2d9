/** Returns two lower-case hexadecimal digits for each byte of a digest or a key. */
export function hex(bytes: Uint8Array): string {
	const codes = new Array<number>(bytes.length * 2);
	for (let at = 0; at < bytes.length; at++) {
		codes[at * 2] = digit((bytes[at] as number) >>> 4);
		codes[at * 2 + 1] = digit(bytes[at] as number);
	}
	return String.fromCharCode(...codes);
}

/** Returns the eight lower-case hexadecimal digits of a 32-bit word. */
export function hexOfWord(word: number): string {
	// One string at once: a sum of short ones is a tree, which JSON must flatten.
	return String.fromCharCode(
		digit(word >>> 28),
		digit(word >>> 24),
		digit(word >>> 20),
		digit(word >>> 16),
		digit(word >>> 12),
		digit(word >>> 8),
		digit(word >>> 4),
		digit(word),
	);
}

function digit(bits: number): number {
	return '0123456789abcdef'.charCodeAt(bits & 0xf);
}

/** The value of each lower-case digit by its code, and -1 for other characters. */
const values = Int8Array.from({ length: 128 }, (_, code) =>
	'0123456789abcdef'.indexOf(String.fromCharCode(code)),
);

/**
 * Reads up to eight lower-case hexadecimal digits as a signed 32-bit word; `NaN` if one is none. It does not branch
 * between digits and letters, which a processor cannot predict in random identifiers.
 */
export function wordOfHex(text: string, start: number, count = 8): number {
	let word = 0;
	for (let at = start; at < start + count; at++) {
		const value = values[text.charCodeAt(at)] ?? -1;
		if (value < 0) return Number.NaN;
		word = (word << 4) | value;
	}
	return word;
}
