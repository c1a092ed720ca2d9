import { existsSync, globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '@flotilla/server/cli';
import { readTextFile } from 'flotilla/internal';
import { stringify } from 'yaml';
import { writeText } from '../contract/write-text.ts';

/** Texts by their relative path. */
export type Files = Readonly<Record<string, string>>;

interface FileState {
	readonly path: string;
	/** A file is `yours` if it lacks the first line of generated ones. */
	readonly state: 'current' | 'stale' | 'written' | 'removed' | 'yours';
}

/** Returns documents as YAML 1.1, which Kubernetes reads: it takes an unquoted `no` for a boolean. */
export function yamlOf(...documents: readonly object[]): string {
	const options = { version: '1.1', aliasDuplicateObjects: false, lineWidth: 0 } as const;
	return documents.map((document) => stringify(document, options)).join('---\n');
}

interface SyncOptions {
	readonly out: string;
	readonly target: string;
	readonly app: string;
	/** Whether files are only compared. */
	readonly check: boolean;
}

const MADE_BY = '# Made by `flotilla deploy';

/**
 * Writes files, and removes those of earlier runs for this app that are no longer needed.
 *
 * @throws {UsageError} A file was made for another app. Nothing was written.
 */
export function syncFiles(
	files: Files,
	{ out, target, app, check }: SyncOptions,
): readonly FileState[] {
	const header = `${MADE_BY} ${target}\` for ${app}. Remove this line to keep your own changes.\n`;
	const read = (path: string): string | undefined =>
		existsSync(path) ? readTextFile(path).replaceAll('\r\n', '\n') : undefined;
	const wanted = new Map(Object.entries(files).map(([name, text]) => [join(out, name), text]));
	const unmanaged = wanted
		.keys()
		.find((path) => read(path)?.startsWith(MADE_BY) && !read(path)?.startsWith(header));
	if (unmanaged !== undefined) {
		throw new UsageError(
			`${unmanaged} was made for another app, so nothing was written. Delete it, or choose another --out.`,
		);
	}
	const earlier = globSync('{,processes/}*.{yaml,service}', { cwd: out })
		.map((name) => join(out, name))
		.filter((path) => read(path)?.startsWith(header));
	return [...new Set([...wanted.keys(), ...earlier])].map((path): FileState => {
		// JSON has no comments.
		const first = path.endsWith('.json') ? '' : header;
		const [before, text] = [read(path), wanted.get(path)];
		if (before?.startsWith(first) === false) return { path, state: 'yours' };
		if (text !== undefined && before === first + text) return { path, state: 'current' };
		if (check) return { path, state: 'stale' };
		if (text === undefined) rmSync(path);
		else writeText(path, first + text);
		return { path, state: text === undefined ? 'removed' : 'written' };
	});
}
