import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Returns the shorter of a path and its form relative to the current directory. */
export function shownPath(path: string | URL): string {
	const whole = path instanceof URL || path.startsWith('file:') ? fileURLToPath(path) : path;
	const short = relative(process.cwd(), whole);
	return short !== '' && short.length < whole.length ? short : whole;
}

/** Quotes a word for a shell, if necessary. */
export function shellWord(word: string): string {
	return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
