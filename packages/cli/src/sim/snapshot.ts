import { readFileSync } from 'node:fs';
import { UsageError } from '@flotilla/server/cli';
import { inspectSnapshot } from '@flotilla/simulator';
import type { Configured } from './request.ts';

/**
 * Reads the beginning of the snapshot of `--from`, and the key of its stored results.
 *
 * @throws {UsageError} A file cannot be read, or the snapshot is too large.
 */
export async function snapshotOf(
	from: string,
	{ encryptionKey: key }: Pick<Configured, 'encryptionKey'>,
): Promise<Pick<Configured, 'snapshot' | 'encryptionKey'>> {
	try {
		const snapshot = await inspectSnapshot(from);
		// Simulated processes cannot read a real file.
		const path = key?.startsWith('file:') ? key.slice('file:'.length) : undefined;
		return { snapshot, encryptionKey: path ? readFileSync(path, 'utf8').trim() : key };
	} catch (error) {
		throw new UsageError((error as Error).message);
	}
}
