import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type App, FlotillaError, isFlotillaError } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { checkData, checkOptions, type RunOptions, staticRegistry } from 'flotilla/run';
import type { Settings } from '../config/config.ts';
import { isOwn } from '../project/ownership.ts';
import { isReplicated } from '../serve/part.ts';
import { adviseOn } from '../serve/port-in-use.ts';

/**
 * Rejects what would end every process again and again, before the first one starts. Then keeps other fleets of the
 * app out of the directory until this process ends, because both would write the same registry file.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_LOCKED`
 */
export async function admitFleet(app: App, settings: Settings, directory: string): Promise<void> {
	const { host, port, policies = {}, lanes = {}, settings: ofServices = {} } = settings;
	if (settings.mesh?.url !== undefined) {
		const message =
			'`flotilla up` cannot join a mesh, because each process needs its own join token. Start each with `flotilla run --serve`, or remove the setting `mesh.url` (FLOTILLA_MESH).';
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	if (isReplicated(settings)) {
		const message =
			'`flotilla up` cannot run replicated databases. Start each member with `flotilla run --member`.';
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	const { network, disk } = nodeHost();
	await checkOptions(app, {
		policies,
		lanes,
		settings: ofServices,
		transport: { registry: staticRegistry({}) },
	});
	mkdirSync(directory, { recursive: true, mode: 0o700 });
	if (!isOwn(directory)) {
		const message = `${directory} belongs to another user, or others may write to it. Nothing was started: choose another directory with --data.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	try {
		await disk.lock(join(directory, `${app.name}.up.lock`));
	} catch (cause) {
		if (!isFlotillaError(cause, 'FLOTILLA_LOCKED')) throw cause;
		const message = `Another \`flotilla up\` runs '${app.name}' in ${directory}.`;
		throw new FlotillaError('FLOTILLA_LOCKED', message, { details: { path: directory }, cause });
	}
	const listener = await network.listen({ host, port }, () => {}).catch(adviseOn(port));
	await listener.close();
}

/**
 * Rejects a fleet that would ignore existing data, before its first process starts.
 *
 * @throws {FlotillaError} The errors of `checkData`.
 */
export async function admitData(
	app: App,
	dataDir: string,
	databases: RunOptions['databases'],
): Promise<void> {
	try {
		await checkData(app, { dataDir, ...(databases && { databases }) });
	} catch (error) {
		// The processes restart until the server is available, and check for themselves.
		if (!isFlotillaError(error, 'FLOTILLA_DATABASE_UNAVAILABLE')) throw error;
	}
}
