import type { SqlStatement } from 'flotilla/engine';

/** How much text of a statement a trace entry shows. */
const WORDS_LENGTH = 400;

/** Formats a statement with its values. */
export function statementInWords(
	{ strings, values, isRaw }: SqlStatement,
	lengthMax: number = WORDS_LENGTH,
): string {
	const words = values.map((value) => (typeof value === 'bigint' ? value : JSON.stringify(value)));
	const text = isRaw
		? withValues(strings.join(''), words)
		: strings.reduce((left, right, index) => `${left}${words[index - 1]}${right}`);
	return text.replaceAll(/\s+/g, ' ').trim().slice(0, lengthMax);
}

/** Replaces the placeholders of a query library: `$1`, or else `?`, which is an operator in PostgreSQL. */
function withValues(text: string, words: readonly unknown[]): string {
	let next = 0;
	return /\$\d/.test(text)
		? text.replaceAll(/\$(\d+)/g, (found, number) => String(words[number - 1] ?? found))
		: text.replaceAll('?', (found) => String(words[next++] ?? found));
}
