import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Disk } from '../host/disk.ts';
import { readWhole } from '../host/whole-file.ts';

export const DESCRIPTION_FILE = 'flotilla.json';

/** Format 2 marks a process whose SQLite files are in another directory. Earlier versions would start it empty. */
export const DESCRIPTION_FORMAT = 2;
const RECORD_FORMAT = 1;

/** The content of `flotilla.json`. */
export interface Description {
	readonly format: number;
	readonly app: string;
	/** Absent until a process has used the directory as its own. */
	readonly instance?: string | undefined;
	/** The SQLite files that an earlier version has created, and that have no `StorageRecord` yet. */
	readonly databases: readonly string[];
	/** The relative path of the app's directory, `.` in that directory itself. Earlier versions did not write it. */
	readonly appDir?: string | undefined;
}

/** An engine that keeps a database in `SERVICE.ENGINE` of a data directory. */
export type EmbeddedEngine = 'sqlite' | 'pglite';

export function isEmbedded(kind: string | undefined): kind is EmbeddedEngine {
	return kind === 'sqlite' || kind === 'pglite';
}

/** The content of `SERVICE.storage.json`: where the database of a service is. */
export type StorageRecord =
	| { readonly engine: EmbeddedEngine | 'replicated'; readonly hostedBy?: string | undefined }
	| { readonly engine: 'server'; readonly location: string; readonly id: string };

export function recordFile(service: string): string {
	return `${service}.storage.json`;
}

export function recordText(record: StorageRecord): string {
	return `${JSON.stringify({ format: RECORD_FORMAT, ...record })}\n`;
}

/** @throws {FlotillaError} `FLOTILLA_DATA_NEWER`, `FLOTILLA_DATA_MISMATCH`, or an error of the disk. */
export async function readDescription(disk: Disk, path: string): Promise<Description | undefined> {
	const text = await readWhole(disk, path, DESCRIPTION_FILE);
	if (text === undefined) return undefined;
	const file = `${path}/${DESCRIPTION_FILE}`;
	const { format, app, databases = [], instance, appDir } = parse(text, file, DESCRIPTION_FORMAT);
	const areNames = Array.isArray(databases) && databases.every((name) => typeof name === 'string');
	if (typeof format !== 'number' || typeof app !== 'string' || !areNames) {
		throw damaged(file, 'lacks the format, the app or the databases');
	}
	return {
		format,
		app,
		instance: typeof instance === 'string' ? instance : undefined,
		databases,
		appDir: typeof appDir === 'string' ? appDir : undefined,
	};
}

/** @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`: the directory belongs to another app. */
export function checkOwner(description: Description | undefined, path: string, app: string): void {
	if (description === undefined || description.app === app) return;
	throw new FlotillaError(
		'FLOTILLA_DATA_MISMATCH',
		`The data directory ${path} belongs to the app '${description.app}', not to '${app}'. If the app was renamed, change "app" in its ${DESCRIPTION_FILE}.`,
	);
}

/** @throws {FlotillaError} `FLOTILLA_DATA_NEWER`, `FLOTILLA_DATA_MISMATCH`, or an error of the disk. */
export async function readRecord(
	disk: Disk,
	path: string,
	service: string,
): Promise<StorageRecord> {
	const file = `${path}/${recordFile(service)}`;
	const text = (await readWhole(disk, path, recordFile(service))) ?? '';
	const { engine, location, id, hostedBy } = parse(text, file, RECORD_FORMAT);
	if (engine === 'pglite' && typeof hostedBy === 'string') return { engine, hostedBy };
	if (engine === 'sqlite' || engine === 'pglite' || engine === 'replicated') return { engine };
	if (engine === 'server' && typeof location === 'string' && typeof id === 'string') {
		return { engine, location, id };
	}
	throw damaged(file, 'names no database');
}

function parse(text: string, file: string, newest: number): Readonly<Record<string, unknown>> {
	let fields: Readonly<Record<string, unknown>>;
	try {
		fields = JSON.parse(text) ?? {};
	} catch (cause) {
		throw damaged(file, 'is not valid JSON', cause);
	}
	// Check the format first: the other fields of a newer one may differ.
	if (typeof fields.format !== 'number' || fields.format <= newest) return fields;
	const message = `The file ${file} has format ${fields.format}; this version supports up to ${newest}.`;
	throw new FlotillaError('FLOTILLA_DATA_NEWER', message);
}

function damaged(file: string, problem: string, cause?: unknown): FlotillaError {
	return new FlotillaError('FLOTILLA_DATA_MISMATCH', `The file ${file} ${problem}.`, { cause });
}
