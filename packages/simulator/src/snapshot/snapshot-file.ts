import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Head } from '@flotilla/server/snapshot';
import { isFlotillaError } from 'flotilla';
import { bareMessage } from 'flotilla/internal';
import { limits } from '../limits.ts';

/** A snapshot from which a simulation can start, as far as its first record shows. */
export interface SnapshotFile {
	/** Absolute. */
	readonly path: string;
	/** The moment that it shows, in ISO 8601. */
	readonly takenAt: string;
	readonly rows: number;
	/** Sentences about data of the app that it lacks. */
	readonly warnings: readonly string[];
}

type Backups = typeof import('@flotilla/server/snapshot');

/**
 * Reads the beginning of a snapshot, so it takes no longer for a large one. Only a run verifies the rest.
 *
 * @param from A path or a `file:` URL.
 * @throws {TypeError} The file cannot be read, is no snapshot, or is too large for a simulation.
 */
export async function inspectSnapshot(from: string): Promise<SnapshotFile> {
	const path = from.startsWith('file:') ? fileURLToPath(from) : resolve(from);
	const { takenAt, rows, warnings } = await withBackups(async ({ readSnapshot, resultOf }) => {
		await using records = readSnapshot(path, () => {});
		return resultOf((await records.next()).value as Head);
	});
	checkSize(path, 'rows', { actual: rows, most: limits.snapshotRows });
	checkSize(path, 'bytes', { actual: statSync(path).size, most: limits.snapshotBytes });
	return { path, takenAt, rows, warnings };
}

function checkSize(
	path: string,
	unit: string,
	{ actual, most }: { readonly actual: number; readonly most: number },
): void {
	if (actual <= most) return;
	throw new TypeError(
		`The snapshot ${path} has ${actual} ${unit}, but a simulation starts from at most ${most}. Restore it into a copy, delete rows there, and back that up.`,
	);
}

/** Runs work with the code of backups. Its rejections become mistakes of the caller, which no seed can change. */
export async function withBackups<T>(work: (backups: Backups) => Promise<T>): Promise<T> {
	try {
		return await work(await importBackups());
	} catch (error) {
		if (!isFlotillaError(error)) throw error;
		// The target of an incomplete restore is temporary, so only the reason matters.
		const reason = error.effect === 'unknown' && isFlotillaError(error.cause) ? error.cause : error;
		throw new TypeError(bareMessage(reason), { cause: error });
	}
}

async function importBackups(): Promise<Backups> {
	try {
		return await import('@flotilla/server/snapshot');
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		throw new TypeError(
			'A simulation needs @flotilla/server to read a snapshot. Install it: npm install @flotilla/server',
			{ cause },
		);
	}
}
