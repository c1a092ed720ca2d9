// Libraries look for optional files of their user, such as ~/.aws/config. A simulated machine has none, as in a container.

import fs from 'node:fs';
import { homedir } from 'node:os';
import { join, sep } from 'node:path';
import { runOutside } from '../kernel/kernel.ts';
import type { Patches } from './patch.ts';
import { HOME } from './process-info.ts';

/** The functions with which libraries look for their files. */
export const HOME_READS = ['readFile', 'readdir', 'access', 'stat'] as const;

/** Call it after `forbid`, which rejects the same functions for other paths. */
export function patchHomeFiles(patches: Patches): void {
	const { XDG_CONFIG_HOME: configuration } = process.env;
	// Processes also see the real variables. A project may be in the real home, so only its hidden files count.
	const prefixes = [
		`${HOME}/`,
		`${join(runOutside(homedir), sep)}.`,
		...(configuration ? [join(configuration, sep)] : []),
	];
	const isInHome = (path: unknown): boolean =>
		typeof path === 'string' && prefixes.some((prefix) => path.startsWith(prefix));
	patches.virtual(fs, 'existsSync', (_, [path], original) => !isInHome(path) && original());
	for (const name of HOME_READS) {
		patches.virtual(fs, `${name}Sync`, (_, [path], original) => {
			if (isInHome(path)) throw absent(path);
			return original();
		});
		patches.virtual(fs.promises, name, (_, [path], original) =>
			isInHome(path) ? Promise.reject(absent(path)) : original(),
		);
	}
}

function absent(path: unknown): Error {
	const error = new Error(`ENOENT: a simulated machine has no file '${path}'`);
	return Object.assign(error, { code: 'ENOENT', path });
}
