import { relative, sep } from 'node:path';
import { type Project, packageDirectoryOf, UsageError } from '@flotilla/server/cli';

/** Shells, systemd, Compose, Kubernetes and GitHub each expand other characters, also between quotes. */
const PLAIN_PATH = /^(?!-|\.\.\/)[\w@+./-]+$/;

/**
 * Returns the arguments by which a command in the deployed project finds the same app. They need no quotes.
 *
 * @throws {UsageError} A file is outside of the project, or has special characters in its path.
 */
export function argumentsOf(
	{ directory, module }: Pick<Project, 'directory' | 'module'>,
	config: string | undefined,
): readonly string[] {
	// The directory of a named configuration may be `src`.
	const root = config === undefined ? directory : (packageDirectoryOf(directory) ?? directory);
	const inside = (file: string): string => {
		const path = relative(root, file).replaceAll(sep, '/');
		if (PLAIN_PATH.test(path)) return path;
		throw new UsageError(
			`${JSON.stringify(path)} cannot be deployed, so nothing was written. Keep the file inside ${root}, with only a-z, A-Z, 0-9 and _@+.- in its path.`,
		);
	};
	return [
		...(module === undefined ? [] : [inside(module)]),
		...(config === undefined ? [] : ['--config', inside(config)]),
	];
}
