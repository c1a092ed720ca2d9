import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Disk, DiskLock } from '../host/disk.ts';
import type { Host } from '../host/host.ts';
import { writeWhole } from '../host/whole-file.ts';
import {
	checkOwner,
	DESCRIPTION_FILE,
	type Description,
	readDescription,
} from './data-description.ts';

/** A data directory, locked by this process. */
export interface DataDirectory {
	readonly path: string;
	/** The name of the instance to which the directory belongs: the same after each restart. */
	readonly instance: string;
	/** Its description when it was opened. */
	readonly description: Description;
	release(): Promise<void>;
}

/**
 * Opens a data directory: creates it if necessary, locks it for the lifetime of this process, and checks its
 * owner before it changes anything.
 *
 * @param fresh For the description of a new directory.
 * @throws {FlotillaError} `FLOTILLA_LOCKED`, `FLOTILLA_DATA_NEWER`, `FLOTILLA_DATA_MISMATCH`, or an error of
 *   the disk. The data is unchanged.
 */
export async function openDataDirectory(
	{ disk, random }: Pick<Host, 'disk' | 'random'>,
	path: string,
	fresh: Pick<Description, 'app' | 'appDir'>,
): Promise<DataDirectory> {
	await makeDataDirectory(disk, path);
	const lock = await lockDirectory(disk, path);
	try {
		const known = await readDescription(disk, path);
		if (known === undefined) rejectUnknownDatabases(path, (await disk.list(path)) ?? []);
		checkOwner(known, path, fresh.app);
		const instance = known?.instance ?? `${fresh.app}-${random.uint32().toString(36)}`;
		const description = { ...(known ?? { format: 1, ...fresh, databases: [] }), instance };
		if (known?.instance === undefined) await describe(disk, path, description);
		return { path, instance, description, release: () => lock.release() };
	} catch (error) {
		await lock.release();
		throw error;
	}
}

/** Creates a data directory, or takes an existing one, and closes it to other users. */
export async function makeDataDirectory(disk: Disk, path: string): Promise<void> {
	await disk.makeDirectory(path);
	await disk.protectDirectory(path, DESCRIPTION_FILE);
}

async function lockDirectory(disk: Disk, path: string): Promise<DiskLock> {
	try {
		return await disk.lock(`${path}/lock`);
	} catch (cause) {
		if ((cause as FlotillaError).code !== 'FLOTILLA_LOCKED') throw cause;
		const message = `Another process uses the data directory ${path}.`;
		throw new FlotillaError('FLOTILLA_LOCKED', message, { details: { path }, cause });
	}
}

/** Replaces the description of a directory that this process has locked. */
export async function describe(disk: Disk, path: string, description: Description): Promise<void> {
	await writeWhole(disk, path, DESCRIPTION_FILE, `${JSON.stringify(description)}\n`, 0o600);
}

/** Rejects databases without a description, because they may belong to another app or a newer version. */
export function rejectUnknownDatabases(path: string, names: readonly string[]): void {
	const found = names.find((name) => /\.(?:sqlite|pglite)$/.test(name));
	if (found === undefined) return;
	throw new FlotillaError(
		'FLOTILLA_DATA_MISMATCH',
		`The directory ${path} contains '${found}', but no ${DESCRIPTION_FILE} that names its app.`,
	);
}
