import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from '@flotilla/server/cli';
import { readTextFile } from 'flotilla/internal';
import protobuf from 'protobufjs';
import type { Notes } from '../notes.ts';

/** It has `descriptor.proto`, the other large well-known files, and the annotations for HTTP. */
const ofParser = dirname(fileURLToPath(import.meta.resolve('protobufjs')));

/** The parser drops such a field without a word. */
const PROTOTYPE_FIELD = /[\s>]__proto__\s*=/;

/**
 * Parses a file with its imports, and returns the services of that file.
 *
 * @throws {UsageError} A file is invalid, or a type is missing.
 */
export function loadServices(
	file: string,
	includes: readonly string[],
	notes: Notes,
): readonly protobuf.Service[] {
	const path = realpathSync(file);
	const directories = [...includes, ...directoriesAbove(resolve(file)), ofParser];
	const missing = new Set<string>();
	const root = new protobuf.Root();
	root.resolvePath = (origin, target) => {
		const candidates = /\.proto$/i.test(target) ? [...directories, dirname(origin)] : [];
		const found =
			origin === '' ? path : candidates.map((directory) => join(directory, target)).find(isFile);
		if (found === undefined) missing.add(target);
		// The parser reads the file itself, and would replace what is not UTF-8.
		else if (PROTOTYPE_FIELD.test(readTextFile(found)))
			notes.add(
				basename(found),
				'A field `__proto__` is left out, because no value may have this name',
			);
		return found === undefined ? null : realpathSync(found);
	};
	try {
		root.loadSync(path, { keepCase: true, alternateCommentMode: true });
	} catch (error) {
		const hint =
			missing.size === 0 ? '' : ` Name the directory of ${[...missing].join(', ')} with -I.`;
		throw new UsageError(
			`${file} cannot be read: ${(error as Error).message}. Nothing was written.${hint}`,
		);
	}
	for (const target of missing)
		notes.add(target, 'An imported file was not found, but no message needs it');
	return servicesIn(root).filter(({ filename }) => filename === path);
}

function isFile(path: string): boolean {
	return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

function directoriesAbove(path: string): readonly string[] {
	const parent = dirname(path);
	return parent === path ? [] : [parent, ...directoriesAbove(parent)];
}

function servicesIn(object: protobuf.ReflectionObject): readonly protobuf.Service[] {
	if (object instanceof protobuf.Service) return [object];
	return object instanceof protobuf.Namespace ? object.nestedArray.flatMap(servicesIn) : [];
}

/** `library.v1.Book` */
export function nameOf({ fullName }: protobuf.ReflectionObject): string {
	return fullName.slice(1);
}

/** Lists custom options, such as rules for validation or routes for HTTP. */
export function noteOptions(object: protobuf.ReflectionObject, notes: Notes): void {
	for (const key of Object.keys(object.options ?? {})) {
		const [name] = /^\(.*?\)/.exec(key) ?? [];
		if (name !== undefined)
			notes.add(
				nameOf(object).replace(/^(?:[a-z]\w*\.)+(?=[A-Z])/, ''),
				`The option ${name} is not applied`,
			);
	}
}
