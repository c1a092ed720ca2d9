import { styleText } from 'node:util';

export type Style = Parameters<typeof styleText>[0];

/** Escapes control characters, which could steer the terminal or reverse the text behind them. */
export function printable(text: string): string {
	return text.replaceAll(
		/[\p{Cc}\p{Bidi_Control}]/gu,
		(character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
	);
}

/** Colours only where standard error is a terminal, and not with NO_COLOR. */
export function paintError(style: Style, text: string): string {
	return styleText(style, text, { stream: process.stderr });
}
