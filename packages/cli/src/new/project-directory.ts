import { readdirSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { UsageError } from '@flotilla/server/cli';
import { dependencyNames } from './manifest.ts';

/** The directory of a new project, and its name. */
export interface ProjectDirectory {
	/** Absolute. */
	readonly directory: string;
	readonly name: string;
}

/** Names that both `app()` and npm accept. */
const NAME = /^[a-z][a-z0-9-]{0,39}$/;

/** Entries that `git init` creates. */
const MAY_BE_THERE = new Set(['.git']);

/**
 * Checks that a project can be created in a directory. Changes nothing.
 *
 * @throws {UsageError} The directory is not empty, or its name is not valid for an app.
 */
export function findProjectDirectory(path: string): ProjectDirectory {
	if (path.trim() === '')
		throw new UsageError('The name of the directory is missing. Example: flotilla new my-app');
	const directory = resolve(path);
	const name = basename(directory);
	if (!NAME.test(name)) {
		const like = likelyName(name);
		throw new UsageError(
			`The directory's name becomes that of the app, and '${name}' cannot be one: 1 to 40 of a-z, 0-9 and -, ` +
				`starting with a letter.${like === undefined ? '' : ` Take ${like}, for example.`}`,
		);
	}
	// npm does not install a package into a project of the same name.
	if (dependencyNames.includes(name)) {
		throw new UsageError(
			`An app cannot be called ${name}: it depends on the package of that name.`,
		);
	}
	const [first] = entriesOf(directory, path).filter((entry) => !MAY_BE_THERE.has(entry));
	if (first === undefined) return { directory, name };
	throw new UsageError(
		`${path} is not empty: there is ${first}. Nothing was written. Choose a directory that does not exist yet.`,
	);
}

function likelyName(name: string): string | undefined {
	const like = name
		.toLowerCase()
		.replaceAll(/[^a-z0-9]+/g, '-')
		.replaceAll(/^[^a-z]+|-+$/g, '')
		.slice(0, 40);
	return NAME.test(like) ? like : undefined;
}

function entriesOf(directory: string, path: string): readonly string[] {
	try {
		return readdirSync(directory);
	} catch (error) {
		const { code, message } = error as NodeJS.ErrnoException;
		if (code === 'ENOENT') return [];
		if (code === 'ENOTDIR') throw new UsageError(`${path} is a file. Choose another name.`);
		throw new UsageError(`${path} cannot be read: ${message}.`);
	}
}
