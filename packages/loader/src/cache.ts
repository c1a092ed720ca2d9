import { hash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { getCompileCacheDir } from 'node:module';
import { join } from 'node:path';
import { threadId } from 'node:worker_threads';

interface CachedValue<T> {
	/** All that the value depends on, apart from what `isCurrent` checks. */
	readonly input: string;
	/** Its result must survive JSON. */
	compute(): T;
	/** Checks the inputs that only `compute` has found, and has noted in its result. */
	isCurrent?(value: T): boolean;
}

/**
 * Keeps one value for each name in Node's compile cache, if that is enabled. Node keeps stripped sources there too, so a
 * process whose modules have not changed loads no parser of TypeScript.
 */
export function cached<T>(name: string, { input, compute, isCurrent }: CachedValue<T>): T {
	const directory = getCompileCacheDir();
	if (directory === undefined) return compute();
	const file = join(directory, `flotilla-${hash('sha256', name).slice(0, 32)}`);
	const key = hash('sha256', input);
	try {
		const entry = JSON.parse(readFileSync(file, 'utf8'));
		if (entry.key === key && (isCurrent?.(entry.value) ?? true)) return entry.value;
	} catch {
		// The entry is missing or damaged.
	}
	const value = compute();
	try {
		const draft = `${file}.${process.pid}.${threadId}`;
		writeFileSync(draft, JSON.stringify({ key, value }));
		renameSync(draft, file);
	} catch {
		// The directory may be read-only, as in an image.
	}
	return value;
}
