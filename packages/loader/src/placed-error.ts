export interface Place {
	readonly url: string;
	/** From 1 on. */
	readonly line: number;
}

/** The first line of a stack in which Node names the place of a syntax error. */
export const PLACE: RegExp = /^(file:\S+|\/.+|[A-Z]:\\.+):(\d+)\n/;

/** Names a place at the beginning of the stack of an error, as Node does. */
export function placed<E extends Error>(error: E, url: string, line: number): E {
	error.stack = `${url}:${line}\n${error.stack}`;
	return error;
}

/** Returns the line, from 1 on, of an offset in a string. */
export function lineAt(text: string, offset: number): number {
	return text.slice(0, offset).split('\n').length;
}
