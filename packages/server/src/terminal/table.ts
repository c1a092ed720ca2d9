import { printable } from './printable.ts';

/** Makes a table of names and values. Leaves out those without a value. */
export function details(values: Readonly<Record<string, string | undefined>>): string {
	const rows = Object.entries(values).flatMap(([name, value]) =>
		value ? value.split('\n').map((line, place) => [place === 0 ? name : '', line]) : [],
	);
	return table(rows);
}

export function firstLine(text: string): string {
	return text.split('\n')[0] ?? '';
}

/** The first line of the last cause of a stored error, as in the console. The errors around it say only that something failed. */
export function rootCause(error: string): string {
	return firstLine(error.split(/\sCaused by: /).at(-1) ?? '');
}

/**
 * Aligns the columns of rows, two spaces apart. The last text of a row does not widen its column.
 * Texts may come from callers, so it escapes their control characters.
 */
export function table(texts: readonly (readonly string[])[]): string {
	const rows = texts.map((row) => row.map(printable));
	const widths: number[] = [];
	for (const row of rows) {
		for (const [column, text] of row.entries()) {
			widths[column] = Math.max(widths[column] ?? 0, text.length);
		}
	}
	return rows
		.map((row) =>
			row
				.map((text, column) => text.padEnd(widths[column] ?? 0))
				.join('  ')
				.trimEnd(),
		)
		.join('\n');
}
