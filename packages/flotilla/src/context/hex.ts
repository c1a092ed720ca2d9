const digits = '0123456789abcdef';
const placeholder = 'x'.charCodeAt(0);

/** Returns two lower-case hexadecimal digits for each byte of a digest or a key. */
export function hex(bytes: Uint8Array): string {
	return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex');
}

/**
 * Replaces each `x` of a layout by the next lower-case hexadecimal digit of some 32-bit words. It makes the string at
 * once: a sum of short ones is a tree, which JSON, headers and maps must flatten.
 */
export function hexIn(layout: string, words: readonly number[]): string {
	const codes = new Array<number>(layout.length);
	for (let at = 0, place = 0; at < layout.length; at++) {
		codes[at] = layout.charCodeAt(at);
		if (codes[at] !== placeholder) continue;
		const word = words[place >>> 3] as number;
		codes[at] = digits.charCodeAt((word >>> (28 - 4 * (place++ & 7))) & 0xf);
	}
	return String.fromCharCode(...codes);
}

/** The value of each lower-case digit by its code, and -1 for other characters. */
const values = Int8Array.from({ length: 128 }, (_, code) =>
	digits.indexOf(String.fromCharCode(code)),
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
