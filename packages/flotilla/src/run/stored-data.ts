import type { DatabaseDeclaration, OpenDatabaseOptions } from '../host/database.ts';
import type { Disk } from '../host/disk.ts';
import type { App } from '../service/app.ts';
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
	return isEmbedded(data.kind) && data.directory.names.includes(fileOf(data));
}

function fileOf(data: StoredData): string {
	return `${hostOf(data)}.${data.kind}`;
}

/** The service after which the files with the data are named. */
export function hostOf({ service, record }: StoredData): string {
	return (record?.engine === 'pglite' && record.hostedBy) || service;
}

/**
 * Returns the PGlite of a service. Existing data stays where it is, and a new service joins those with which it shares tables.
 * There is no `data` if that PGlite is new.
 */
export function pgliteOf(
	{ services }: App,
	name: string,
	stored: readonly StoredData[],
): Pick<OpenDatabaseOptions, 'declaration' | 'hostedBy'> & {
	readonly data: StoredData | undefined;
} {
	const locate = (service: string, { sharedBy = [] }: DatabaseDeclaration = {}) => {
		const [data] = [service, ...sharedBy].flatMap((one) =>
			stored.filter((data) => data.service === one && data.kind === 'pglite'),
		);
		return { data, host: data === undefined ? (sharedBy[0] ?? service) : hostOf(data) };
	};
	const own = services.find(({ contract }) => contract.name === name)?.database;
	const { data, host } = locate(name, own);
	const extensions = services
		.filter(({ contract, database }) => locate(contract.name, database).host === host)
		.flatMap(({ database }) => database?.extensions ?? []);
	return {
		data,
		hostedBy: host === name ? undefined : host,
		declaration: { ...own, extensions: [...new Set(extensions)] },
	};
}

/** Says where the data is. */
export function locationOf(data: StoredData): string {
	const {
		kind,
		directory: { path },
		record,
	} = data;
	if (record?.engine === 'server') return record.location;
	if (kind === 'replicated') return `the replicated databases in ${path}`;
	return `${path}/${fileOf(data)}`;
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
