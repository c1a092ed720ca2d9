import { printableLines } from './printable.ts';

/** Prints rows as JSON, an object in each line, or as text for people. Both may contain untrusted text. */
export function printRows(
	rows: readonly unknown[],
	json: boolean | undefined,
	text: () => string,
): void {
	for (const line of json ? rows.map((row) => JSON.stringify(row)) : [text()])
		console.log(printableLines(line));
}
