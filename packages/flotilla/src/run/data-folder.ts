import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Disk, DiskLock } from '../host/disk.ts';
import type { Host } from '../host/host.ts';
import { readWhole, writeWhole } from '../host/whole-file.ts';

/** The format of data folders. A newer one is refused, an older one can be opened. */
const formatVersion = 1;

const descriptionFile = 'flotilla.json';

/** A data folder, locked by this process. */
export interface DataFolder {
	readonly path: string;
	/** The name of the instance to which the folder belongs: the same after each restart. */
	readonly instance: string;
	/** The names of the embedded databases in the folder. */
	readonly databases: readonly string[];
	/** Records that these databases exist. */
	keep(databases: readonly string[]): Promise<void>;
	release(): Promise<void>;
}

/**
 * Opens a data folder: creates it if necessary, locks it for the lifetime of this process, and checks its
 * owner before it changes anything.
 *
 * @throws {FlotillaError} `FLOTILLA_LOCKED`, `FLOTILLA_DATA_NEWER`, `FLOTILLA_DATA_FOREIGN`, or an error of
 *   the disk. The data is unchanged.
 */
export async function openDataFolder(
	{ disk, random }: Pick<Host, 'disk' | 'random'>,
	path: string,
	app: string,
): Promise<DataFolder> {
	await makeDataFolder(disk, path);
	const lock = await lockFolder(disk, path);
	try {
		const text = await readWhole(disk, path, descriptionFile);
		if (text === undefined) await refuseUnknownDatabases(disk, path);
		const known = text === undefined ? { databases: [] } : checkDescription(text, path, app);
		const { databases, instance = `${app}-${random.uint32().toString(36)}` } = known;
		if (known.instance === undefined) await describe(disk, path, { app, instance, databases });
		return {
			path,
			instance,
			databases,
			keep: async (made) => {
				if (made.every((name) => databases.includes(name))) return;
				const all = [...new Set([...databases, ...made])].sort();
				await describe(disk, path, { app, instance, databases: all });
			},
			release: () => lock.release(),
		};
	} catch (error) {
		await lock.release();
		throw error;
	}
}

/** Creates a data folder, or takes an existing one, and closes it to other users. */
export async function makeDataFolder(disk: Disk, path: string): Promise<void> {
	await disk.makeFolder(path);
	await disk.protectFolder(path, descriptionFile);
}

async function lockFolder(disk: Disk, path: string): Promise<DiskLock> {
	try {
		return await disk.lock(`${path}/lock`);
	} catch (cause) {
		if ((cause as FlotillaError).code !== 'FLOTILLA_LOCKED') throw cause;
		const message = `Another process uses the data folder ${path}.`;
		throw new FlotillaError('FLOTILLA_LOCKED', message, { details: { path }, cause });
	}
}

async function describe(
	disk: Disk,
	path: string,
	description: Description & { readonly app: string },
): Promise<void> {
	const text = `${JSON.stringify({ format: formatVersion, ...description })}\n`;
	await writeWhole(disk, path, descriptionFile, text, 0o600);
}

/** Refuses databases without a description, because they may belong to another app or a newer version. */
async function refuseUnknownDatabases(disk: Disk, path: string): Promise<void> {
	const found = (await disk.list(path))?.find((name) => name.endsWith('.sqlite'));
	if (found === undefined) return;
	throw new FlotillaError(
		'FLOTILLA_DATA_FOREIGN',
		`The folder ${path} contains '${found}', but no ${descriptionFile} that names its app.`,
	);
}

interface Description {
	readonly databases: readonly string[];
	/** Absent in folders of earlier versions. */
	readonly instance?: string;
}

function checkDescription(text: string, path: string, app: string): Description {
	let description: { format?: unknown; app?: unknown; databases?: unknown; instance?: unknown };
	try {
		description = JSON.parse(text);
	} catch (cause) {
		const message = `The file ${path}/${descriptionFile} is not valid JSON.`;
		throw new FlotillaError('FLOTILLA_DATA_FOREIGN', message, { cause });
	}
	const { format, app: owner, databases = [], instance } = description ?? {};
	// Check the format first: the other fields of a newer one may differ.
	if (typeof format === 'number' && format > formatVersion) {
		const message = `The data folder ${path} has format ${format}; this version supports up to ${formatVersion}.`;
		throw new FlotillaError('FLOTILLA_DATA_NEWER', message);
	}
	const names = Array.isArray(databases) && databases.every((name) => typeof name === 'string');
	if (typeof format !== 'number' || typeof owner !== 'string' || !names) {
		const message = `The file ${path}/${descriptionFile} lacks the format, the app or the databases.`;
		throw new FlotillaError('FLOTILLA_DATA_FOREIGN', message);
	}
	if (owner !== app) {
		const message = `The data folder ${path} belongs to the app '${owner}', not to '${app}'.`;
		throw new FlotillaError('FLOTILLA_DATA_FOREIGN', message);
	}
	return {
		databases: databases as readonly string[],
		...(typeof instance === 'string' && { instance }),
	};
}
