import { styleText } from 'node:util';

type Style = Parameters<typeof styleText>[0];

/** Colours text for standard output, if it is a terminal and NO_COLOR is not set. */
export function paint(style: Style, text: string): string {
	return styleText(style, text, { stream: process.stdout });
}

/** Colours text for standard error. */
export function paintError(style: Style, text: string): string {
	return styleText(style, text, { stream: process.stderr });
}
