import { paxos, raft, type Snapshot } from '@flotilla/protocols';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { readWhole, writeWhole } from '../../host/whole-file.ts';
import { decodeChecked, encodeChecked } from './checked-json.ts';
import type { Place } from './disk-log.ts';
import { SnapshotFiles } from './snapshot-files.ts';

/** The state with which a group is founded: a snapshot that all founders have. */
export type Seed = Pick<Snapshot, 'digest' | 'sizeBytes'>;

/** The entry for which a seed stands. */
export const seedIndex = 1;

/** By this name, the first log replaces the file, and earlier versions reject the directory instead of starting empty. */
const fileName = 'log-seed';

/** Stores a seed durably in a new directory. */
export async function writeSeed(place: Place, chunks: AsyncIterable<Uint8Array>): Promise<void> {
	const { host, directory } = place;
	await host.disk.makeDirectory(directory);
	const { digest, sizeBytes } = await new SnapshotFiles(place).write(positionOf([]), chunks);
	await writeWhole(
		host.disk,
		directory,
		fileName,
		encodeChecked(place, { digest, sizeBytes }),
		0o600,
	);
}

/** @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`, `FLOTILLA_DATA_NEWER` */
export async function readSeed(place: Place): Promise<Seed | undefined> {
	const text = await readWhole(place.host.disk, place.directory, fileName);
	if (text === undefined) return undefined;
	const seed = decodeChecked<Seed>(place, text);
	if (seed !== undefined) return seed;
	throw new FlotillaError(
		'FLOTILLA_DATA_MISMATCH',
		`${place.directory}/${fileName} is damaged. Restore this member again.`,
	);
}

/** The first record in the log of a founder. */
export function seedRecord(
	seed: Seed,
	{ protocol, founders }: { readonly protocol: string; readonly founders: readonly string[] },
): Uint8Array {
	const { records } = protocol === 'raft' ? raft : paxos;
	return records.encode({
		kind: 'snapshot',
		snapshot: { ...seed, position: positionOf(founders) },
	});
}

function positionOf(voters: readonly string[]): Snapshot['position'] {
	return { index: seedIndex, term: 0, head: '', membership: { voters, learners: [] } };
}
