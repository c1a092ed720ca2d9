import type { Disk } from '../host/disk.ts';
import { isEmbedded, readRecord, recordFile, type StorageRecord } from './data-description.ts';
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

const FILE_OF_SERVICE = /^([a-z0-9-]+)\.(?:sqlite|pglite|storage\.json|shared|machine)$/;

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
	// An embedded database that is missing in one directory and present in another was moved.
	const moved = new Set(found.filter(hasEmbeddedFile).map(fileOf));
	return found.filter((data) => hasEmbeddedFile(data) || !moved.has(fileOf(data)));
}

function dataOf(
	service: string,
	directory: Directory,
	record: StorageRecord | undefined,
): readonly StoredData[] {
	const { names, description } = directory;
	const found: StoredData[] = [];
	const sqlite = names.filter((name) => name.startsWith(`${service}.sqlite`));
	const pglite = names.filter((name) => name === `${service}.pglite`);
	if (record !== undefined) {
		const own = isEmbedded(record.engine) ? { sqlite, pglite }[record.engine] : [];
		const files = [...own, recordFile(service)];
		found.push({ service, kind: record.engine, directory, files, record });
	}
	const hasSqlite = names.includes(`${service}.sqlite`) || description?.databases.includes(service);
	if (hasSqlite && record?.engine !== 'sqlite')
		found.push({ service, kind: 'sqlite', directory, files: sqlite });
	if (pglite.length > 0 && record?.engine !== 'pglite')
		found.push({ service, kind: 'pglite', directory, files: pglite });
	for (const kind of ['shared', 'machine'] as const) {
		const file = `${service}.${kind}`;
		if (names.includes(file)) found.push({ service, kind, directory, files: [file] });
	}
	return found;
}

export function isDatabase({ kind }: StoredData): boolean {
	return kind !== 'shared' && kind !== 'machine';
}

export function hasEmbeddedFile(data: StoredData): boolean {
	return isEmbedded(data.kind) && data.files.includes(fileOf(data));
}

function fileOf({ service, kind }: StoredData): string {
	return `${service}.${kind}`;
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
