/** Escapes control characters, which could steer the terminal or reverse the text behind them. */
export function printable(value: unknown): string {
	return String(value).replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, escaped);
}

/** Like `printable` for a whole output: keeps its lines, its tabs and the colours of `paint`. JSON keeps its meaning. */
export function printableLines(text: string): string {
	return text.replaceAll(
		// biome-ignore lint/suspicious/noControlCharactersInRegex: colours begin with one.
		/(?![\n\t]|\u001b\[(?:[12]|22|3[1-69]|90)m)[\p{Cc}\p{Bidi_Control}]/gu,
		escaped,
	);
}

function escaped(character: string): string {
	return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
