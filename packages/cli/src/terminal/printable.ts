/** Escapes control characters, which could steer the terminal or reverse the text behind them. */
export function printable(value: unknown): string {
	return String(value).replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, escaped);
}

export function escaped(character: string): string {
	return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
