import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
	fileVersion,
	listOfVariables,
	loadEnvFiles,
	projectOf,
	requireOwn,
	shownPath,
	UsageError,
} from '@flotilla/server/cli';
import type { DevRequest } from './messages.ts';

/**
 * Loads the named files, or `.env` of the project, into the environment. Ends the process if one is unusable.
 *
 * @param watch Gets each file before it is read, also a missing `.env`.
 */
export async function loadVariables(
	request: DevRequest,
	watch: (path: string, version: string) => void,
): Promise<void> {
	try {
		const wanted = filesOfVariables(request);
		for (const file of wanted) watch(file, fileVersion(file));
		const files = request.envFiles === undefined ? wanted.filter(isPresent) : wanted;
		const added = await loadEnvFiles(files);
		const names = files.map((file) => shownPath(file)).join(', ');
		if (added.length > 0) console.error(`From ${names}: ${listOfVariables(added)}`);
	} catch (error) {
		if (!(error instanceof UsageError)) throw error;
		console.error(`error: ${error.message}`);
		process.exit(1);
	}
}

/** @throws {UsageError} No app was found. */
export function filesOfVariables({ path, flags, envFiles }: DevRequest): readonly string[] {
	return envFiles?.map((one) => resolve(one)) ?? [join(projectOf(path, flags).directory, '.env')];
}

/** @throws {UsageError} Another user may have written it, and could name the modules to run. */
function isPresent(file: string): boolean {
	// A virtual environment of Python may have the same name.
	if (statSync(file, { throwIfNoEntry: false })?.isDirectory() !== false) return false;
	requireOwn(file, `--env-file ${shownPath(file)}`);
	return true;
}
