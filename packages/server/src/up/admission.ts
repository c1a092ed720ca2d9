import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type App, FlotillaError, isFlotillaError } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { checkData, checkOptions, checkShards } from 'flotilla/internal/run';
import { staticRegistry } from 'flotilla/run';
import type { Settings } from '../config/config.ts';
import { requireLocked } from '../project/lock-file.ts';
import type { OpenProject } from '../project/open-project.ts';
import { isOwn } from '../project/ownership.ts';
import { databasesOf, shardsOf } from '../serve/database.ts';
import { defined } from '../serve/defined.ts';
import { isReplicated } from '../serve/part.ts';
import { adviseOn } from '../serve/port-in-use.ts';
import type { FleetLayout } from './layout.ts';
import type { Planned } from './plan.ts';
import { checkMemberAddresses } from './replicated-group.ts';

/**
 * Rejects what would end every process again and again, before the first one starts. Then keeps other fleets of the
 * app out of the directory until this process ends, because both would write the same registry file.
 *
 * @returns The port of the gateway, or a free one if that is 0.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_LOCKED`
 */
export async function admitFleet(app: App, settings: Settings, directory: string): Promise<number> {
	const { host, port, policies = {}, lanes = {}, settings: ofServices = {} } = settings;
	if (settings.transport?.instance !== undefined) {
		const message =
			"Each process of `flotilla up` needs its own name. Remove 'transport.instance'.";
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	requireLocked(app, settings);
	const { network, disk } = nodeHost();
	await checkOptions(app, {
		policies,
		lanes,
		settings: ofServices,
		...defined({ encryptionKey: settings.encryptionKey }),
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
	if (isReplicated(settings)) await checkMemberAddresses(settings);
	const listener = await network.listen({ host, port }, () => {}).catch(adviseOn(port));
	await listener.close();
	return listener.address.port;
}

/**
 * Rejects a fleet that would ignore existing data, before its first process starts.
 *
 * @throws {FlotillaError} The errors of `checkData`.
 */
export async function admitData(
	{ app, settings }: OpenProject,
	plan: readonly Planned[],
	{ appDir, dataOf }: FleetLayout,
): Promise<void> {
	if (isReplicated(settings)) {
		for (const planned of plan) {
			const databases = await databasesOf(app, { ...settings, member: planned.name });
			await checkOptions(app, defined({ databases, encryptionKey: settings.encryptionKey }));
			await checkData(app, { dataDir: dataOf(planned), appDir, ...defined({ databases }) });
		}
		return;
	}
	const databases = await databasesOf(app, settings);
	checkShards(defined({ databases, shards: await shardsOf(app, settings) }), app.services);
	try {
		await checkData(app, { dataDir: appDir, ...defined({ databases }) });
	} catch (error) {
		// The processes restart until the server is available, and check for themselves.
		if (!isFlotillaError(error, 'FLOTILLA_DATABASE_UNAVAILABLE')) throw error;
	}
}
