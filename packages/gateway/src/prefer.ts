import { fixedLimits } from './limits.ts';

/**
 * The `wait` of a `Prefer` header (RFC 7240) in milliseconds, at most 30 s; `undefined` when it has none. The
 * first `wait` counts. Unknown preferences are ignored, as the RFC requires.
 */
export function preferredWaitMs(header: string | undefined): number | undefined {
	if (header === undefined) return undefined;
	for (const preference of splitOutsideQuotes(header)) {
		// `wait` has no parameters, so ignore those after a semicolon.
		const [, name = '', value = ''] =
			/^\s*([^\s=;]+)\s*(?:=\s*("?[^";]*"?))?/.exec(preference) ?? [];
		if (name.toLowerCase() !== 'wait') continue;
		const digits = /^(?:"(\d{1,9})"|(\d{1,9}))$/.exec(value.trim());
		if (digits === null) return undefined;
		return Math.min(Number(digits[1] ?? digits[2]), fixedLimits.preferredWaitSeconds) * 1_000;
	}
	return undefined;
}

function splitOutsideQuotes(header: string): readonly string[] {
	return header.match(/(?:[^",]|"(?:[^"\\]|\\.)*"?)+/g) ?? [];
}
