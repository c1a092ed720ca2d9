import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isOwn } from '../project/ownership.ts';
import { upwards } from '../project/project.ts';

/** Exists in the data directory while a process uses it. */
export const RUNNING_FILE = 'running.json';

/** The developer token of `flotilla dev`, in the data directory. Only its owner can read it. */
export const DEVELOPER_TOKEN_FILE = 'developer-token';

/** Describes a process of `flotilla run` or `flotilla dev` for other commands. */
export interface RunningDescription {
	/** The app's name. */
	readonly app: string;
	/** The address of its gateway, without a slash at the end. */
	readonly url: string;
	readonly processId: number;
	/** Whether the process accepts the developer token in its data directory. */
	readonly hasDeveloper: boolean;
}

/** A running process of this user, and its data directory. */
export interface RunningProcess extends RunningDescription {
	readonly data: string;
}

export function describeRunning(description: RunningDescription): string {
	return `${JSON.stringify({ format: 1, ...description })}\n`;
}

/**
 * Finds all running processes whose data directory is below `.flotilla`, in this directory or the nearest
 * one above that has one.
 */
export function findRunning(directory: string): readonly RunningProcess[] {
	for (const one of upwards(directory)) {
		const root = join(one, '.flotilla');
		const found = directoriesIn(root).flatMap((data) => readRunning(data) ?? []);
		if (found.length > 0) return found;
	}
	return [];
}

/**
 * Finds the data directory of an app that was killed or whose description cannot be read, in this
 * directory or the nearest one above with data; `undefined` if all apps stopped normally.
 */
export function findGone(directory: string): string | undefined {
	for (const one of upwards(directory)) {
		const root = join(one, '.flotilla');
		const directories = directoriesIn(root);
		const gone = directories.find((data) => isOwn(join(data, RUNNING_FILE)));
		if (gone !== undefined) return gone;
		if (directories.length > 0) return undefined;
	}
	return undefined;
}

/**
 * Returns the process of this user that uses a data directory; `undefined` if there is none, or if
 * another user may have written its description: that user could receive the tokens of callers.
 */
export function readRunning(data: string): RunningProcess | undefined {
	try {
		const text = readOwn(data, RUNNING_FILE);
		const { app, url, processId, hasDeveloper } = JSON.parse(text) as Partial<RunningDescription>;
		if (typeof app !== 'string' || typeof url !== 'string' || typeof processId !== 'number') {
			return undefined;
		}
		// A killed process leaves its description behind.
		if (!isOwnProcess(processId)) return undefined;
		return { app, url, processId, hasDeveloper: hasDeveloper === true, data };
	} catch {
		return undefined;
	}
}

/** Returns the developer token of a process; `undefined` if it accepts none. */
export function developerTokenOf({ hasDeveloper, data }: RunningProcess): string | undefined {
	if (!hasDeveloper) return undefined;
	try {
		return readFileSync(join(data, DEVELOPER_TOKEN_FILE), 'utf8').trim();
	} catch {
		return undefined;
	}
}

/** Reads a file of a data directory. Throws if another user may have written it. */
export function readOwn(data: string, name: string): string {
	const file = join(data, name);
	if (!isOwn(data) || !isOwn(file)) throw new Error(`${file} may belong to another user.`);
	return readFileSync(file, 'utf8');
}

/** Returns the data directories that belong to this user. */
export function directoriesIn(root: string): readonly string[] {
	try {
		if (!isOwn(root)) return [];
		return readdirSync(root)
			.map((name) => join(root, name))
			.filter(isOwn);
	} catch {
		return [];
	}
}

/**
 * Whether the process runs and belongs to this user. After a crash, another user's process may get
 * its id.
 */
export function isOwnProcess(processId: number): boolean {
	try {
		process.kill(processId, 0);
	} catch {
		return false;
	}
	// The administrator may signal every process, so ask Linux for the owner.
	const owner = statSync(`/proc/${processId}`, { throwIfNoEntry: false })?.uid;
	return owner === undefined || owner === process.getuid?.();
}
