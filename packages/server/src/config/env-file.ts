import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { shownPath } from '../terminal/shown-path.ts';
import { warn } from '../terminal/warn.ts';
import { UsageError } from '../usage-error.ts';

/** The number of variables that a message names. */
const VARIABLES_NAMED = 5;

const SPACE = /[^\S\n]*/.source;
const ASSIGNMENT = new RegExp(
	`^${SPACE}(?:export[ \\t]+)?([\\p{L}\\p{N}_.-]+)${SPACE}=${SPACE}`,
	'u',
);
/** Only a value in quotes may have several lines. */
const VALUE = /"[^"]*"|'[^']*'|`[^`]*`|[^\s"'`#][^\n#]*|/.source;
/** An assignment or nothing, and a comment or nothing, up to the end of a line. */
const ENTRY = new RegExp(`(?:${ASSIGNMENT.source}(${VALUE})|^)${SPACE}(?:#[^\\n]*)?\\n`, 'u');

/**
 * Adds the variables of files to the environment. A later file overrides an earlier one, and none overrides the
 * environment.
 *
 * @returns The names of the added variables.
 * @throws {UsageError} A file cannot be read, or has a malformed line. Nothing was added.
 */
export async function loadEnvFiles(paths: readonly string[]): Promise<readonly string[]> {
	const variables: NodeJS.Dict<string> = Object.assign(
		{},
		...(await Promise.all(paths.map(variablesIn))),
	);
	const added = Object.keys(variables).filter(isUnset);
	for (const name of added) process.env[name] = variables[name];
	return added;
}

/**
 * Warns of each `.env`, in the project or the working directory, with variables that the environment lacks. Call it
 * after the configuration has run, which may load the file itself.
 */
export async function warnOfUnreadEnv(projectDir: string): Promise<void> {
	for (const path of new Set([resolve(projectDir, '.env'), resolve('.env')])) {
		// A virtual environment of Python may have the same name.
		if (!statSync(path, { throwIfNoEntry: false })?.isFile()) continue;
		const names = await variablesIn(path).then(Object.keys, () => undefined);
		const unset = names?.filter(isUnset);
		if (unset?.length === 0) continue;
		const lack = unset === undefined ? '' : `, so this process lacks ${listOfVariables(unset)}`;
		const shown = shownPath(path);
		warn(`${shown} is not read${lack}. To read it, add --env-file ${shown}.`);
	}
}

/** `A, B and 3 more` */
export function listOfVariables(names: readonly string[]): string {
	const left = names.length - VARIABLES_NAMED;
	return names.slice(0, VARIABLES_NAMED).join(', ') + (left > 0 ? ` and ${left} more` : '');
}

/** Node's `process.loadEnvFile` would take a byte order mark for part of a name, and misread other encodings. */
async function variablesIn(path: string): Promise<NodeJS.Dict<string>> {
	const { readTextFile } = await import('flotilla/internal');
	try {
		return parseVariables(readTextFile(path), path);
	} catch (error) {
		const { message, syscall } = error as NodeJS.ErrnoException;
		throw new UsageError(syscall ? `${shownPath(path)} cannot be read: ${message}` : message);
	}
}

/** Node's parser skips a line that it does not understand, so it gets only one checked assignment at a time. */
function parseVariables(saved: string, path: string): NodeJS.Dict<string> {
	const text = `${saved.replaceAll(/\r\n?/g, '\n')}\n`;
	const variables: NodeJS.Dict<string> = {};
	for (let at = 0; at < text.length;) {
		const rest = text.slice(at);
		const [entry, name, value] = ENTRY.exec(rest) ?? [];
		if (entry === undefined) {
			const line = text.slice(0, at).split('\n').length;
			const problem = ASSIGNMENT.test(rest)
				? 'its quote is not closed, or text follows the closing quote'
				: 'it is neither NAME=value nor a comment';
			// The line may contain a secret.
			throw new UsageError(`Line ${line} of ${shownPath(path)} is invalid: ${problem}.`);
		}
		if (name !== undefined) variables[name] = parseEnv(`value=${value}\n`).value ?? '';
		at += entry.length;
	}
	return variables;
}

function isUnset(name: string): boolean {
	return process.env[name] === undefined;
}
