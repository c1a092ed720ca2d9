import { realpathSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { namesFile } from '../host/secrets.ts';
import { readTextFile } from './text-file.ts';

/**
 * Creates a function that returns the secret of a setting: the setting itself, or the current content of `file:/PATH`.
 * The function throws `FLOTILLA_CONFIGURATION` while the file is unreadable, empty or incomplete.
 *
 * Half a token looks like a token. So a changed line counts only with its line break, or if a symbolic link now leads to
 * another file, which is how Kubernetes updates a secret.
 *
 * @param name Names the setting in errors, which never contain the secret.
 */
export function secretReader(name: string, setting: string): () => string {
	if (!namesFile(setting)) return () => setting;
	const path = setting.slice('file:'.length);
	let last: Content | undefined;
	return () => {
		try {
			last = readComplete(path, last);
			return last.secret;
		} catch (cause) {
			const message = `The file ${path} of ${name} is unusable: ${(cause as Error).message}.`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
		}
	};
}

interface Content {
	readonly secret: string;
	/** The path without symbolic links. */
	readonly target: string;
}

function readComplete(path: string, last: Content | undefined): Content {
	if (!isAbsolute(path)) throw new Error('its path must be absolute');
	const target = realpathSync(path);
	const text = readTextFile(target);
	const secret = text.trim();
	if (secret === '') throw new Error('it is empty');
	if (secret.includes('-----BEGIN ')) {
		if (!/-----END [A-Z ]+-----$/.test(secret)) throw new Error('its last PEM block has no end');
	} else if (secret.includes('\n')) {
		throw new Error('it has several lines');
	} else if (target === last?.target && secret !== last.secret && !text.endsWith('\n')) {
		throw new Error('it has changed, and does not end with a line break');
	}
	return { secret, target };
}

/**
 * Calls `read` now, which may throw, and at each call of the returned function. While `read` throws a `FlotillaError`,
 * that function returns the last valid value, and reports each new reason once.
 */
export function keepingLastValid<T>(read: () => T, warn: (error: FlotillaError) => void): () => T {
	let value = read();
	let reported: string | undefined;
	return () => {
		try {
			value = read();
			reported = undefined;
		} catch (error) {
			if (!isFlotillaError(error)) throw error;
			if (error.message !== reported) warn(error);
			reported = error.message;
		}
		return value;
	};
}
