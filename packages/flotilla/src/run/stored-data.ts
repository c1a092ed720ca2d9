import type { Disk } from '../host/disk.ts';
import { readRecord, recordFile, type StorageRecord } from './data-description.ts';
import type { Directory } from './data-directories.ts';

/** Data of a service that a directory holds, or has a record of. */
export interface StoredData {
	readonly service: string;
	readonly kind: StorageRecord['engine'] | 'shared' | 'machine';
	readonly directory: Directory;
	/** The names in the directory that make it up, with the record. */
	readonly files: readonly string[];
	readonly record?: StorageRecord | undefined;
}

const FILE_OF_SERVICE = /^([a-z0-9-]+)\.(?:sqlite|storage\.json|shared|machine)$/;

/** Lists the data in directories, by their files and their records. Earlier versions wrote no records. */
export async function storedData(
	disk: Disk,
	directories: readonly Directory[],
): Promise<readonly StoredData[]> {
	const found: StoredData[] = [];
	for (const directory of directories) {
		const { path, names, description } = directory;
		const named = names.flatMap((name) => FILE_OF_SERVICE.exec(name)?.[1] ?? []);
		for (const service of new Set([...named, ...(description?.databases ?? [])])) {
			const hasRecord = names.includes(recordFile(service));
			found.push(
				...dataOf(
					service,
					directory,
					hasRecord ? await readRecord(disk, path, service) : undefined,
				),
			);
		}
	}
	// A SQLite file that is missing in one directory and present in another was moved.
	const moved = new Set(found.filter(hasSqliteFile).map(({ service }) => service));
	return found.filter(
		(data) => data.kind !== 'sqlite' || hasSqliteFile(data) || !moved.has(data.service),
	);
}

function dataOf(
	service: string,
	directory: Directory,
	record: StorageRecord | undefined,
): readonly StoredData[] {
	const { names, description } = directory;
	const found: StoredData[] = [];
	const sqlite = names.filter((name) => name.startsWith(`${service}.sqlite`));
	if (record !== undefined) {
		const files = [...(record.engine === 'sqlite' ? sqlite : []), recordFile(service)];
		found.push({ service, kind: record.engine, directory, files, record });
	}
	const hasSqlite = names.includes(`${service}.sqlite`) || description?.databases.includes(service);
	if (hasSqlite && record?.engine !== 'sqlite')
		found.push({ service, kind: 'sqlite', directory, files: sqlite });
	for (const kind of ['shared', 'machine'] as const) {
		const file = `${service}.${kind}`;
		if (names.includes(file)) found.push({ service, kind, directory, files: [file] });
	}
	return found;
}

export function isDatabase({ kind }: StoredData): boolean {
	return kind !== 'shared' && kind !== 'machine';
}

export function hasSqliteFile({ service, files }: StoredData): boolean {
	return files.includes(`${service}.sqlite`);
}

/** Says where the data is. */
export function locationOf({ service, kind, directory: { path }, record }: StoredData): string {
	if (record?.engine === 'server') return record.location;
	if (kind === 'replicated') return `the replicated databases in ${path}`;
	return `${path}/${service}.${kind}`;
}

/** Says how to give the data up, as an instruction. */
export function removalOf({ service, kind, directory, files }: StoredData): string {
	const { path, description } = directory;
	const steps = files.length > 0 ? [`move ${files.join(', ')} out of ${path}`] : [];
	if (kind === 'sqlite' && description?.databases.includes(service)) {
		steps.push(`remove "${service}" from "databases" in ${path}/flotilla.json`);
	}
	return steps.join(' and ');
}
