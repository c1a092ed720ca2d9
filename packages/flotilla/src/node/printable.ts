/** Escapes control characters, which could steer the terminal or reverse the text behind them. */
export function printable(text: string): string {
	return text.replaceAll(
		/[\p{Cc}\p{Bidi_Control}]/gu,
		(character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
	);
}
