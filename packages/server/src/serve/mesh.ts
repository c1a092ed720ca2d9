import { join } from 'node:path';
import type { MeshSponsor } from '@flotilla/mesh';
import { type App, FlotillaError } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { makeDataDirectory } from 'flotilla/internal';
import type { Settings } from '../config/config.ts';
import { loadMesh } from '../mesh/load-mesh.ts';
import { contractsIn } from '../project/app-module.ts';
import { warn } from '../terminal/warn.ts';
import { appDirOf } from './data-directory.ts';
import { isReplicated } from './part.ts';

/** The names in the certificate of a process that runs these services. Default: the whole app. */
export function certifiedNames(app: App, serve?: readonly string[]): readonly string[] {
	if (serve?.length) return serve;
	return ['gateway', ...(serve ?? app.services.map(({ contract }) => contract.name))];
}

/** Joins the configured mesh for the whole app, or else runs a control plane for `mesh.policy` on loopback. */
export async function openSponsor(
	app: App,
	settings: Settings,
): Promise<(MeshSponsor & AsyncDisposable) | undefined> {
	const { url, policy, token, authorities } = settings.mesh ?? {};
	if (url === undefined && policy === undefined) return undefined;
	const { joinAsSponsor, serveMesh } = await loadMesh();
	const appDir = appDirOf(app, settings);
	await makeDataDirectory(nodeHost().disk, appDir);
	const dataDir = join(appDir, 'mesh-sponsor');
	if (url !== undefined) {
		return joinAsSponsor({ url, token, authorities, dataDir, services: certifiedNames(app) });
	}
	return (
		policy &&
		serveMesh(policy, {
			// An authority signs for one domain.
			dataDir: join(dataDir, `${policy.domain}`),
			contracts: contractsIn(app),
			listen: { host: '127.0.0.1', port: 0 },
			logLevel: settings.logLevel,
		})
	);
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the other processes of the app would each have another authority. */
export function checkOwnControlPlane(settings: Settings): void {
	if ((settings.serve ?? settings.transport?.registry) === undefined && !isReplicated(settings))
		return;
	const message =
		"Processes that start separately need a common control plane for 'mesh.policy'. Run `flotilla mesh serve` and set 'mesh.url', or start them with `flotilla up`.";
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

/** The variables with which a process or thread joins. One that has joined before also starts without a token. */
export async function joinVariables(
	sponsor: MeshSponsor | undefined,
	services: readonly string[],
): Promise<Readonly<Record<string, string | undefined>>> {
	if (sponsor === undefined) return {};
	const token = await sponsor
		.token(services)
		.catch(
			({ message }: Error) =>
				void warn(`No join token was made for ${services.join(', ')}. ${message}`),
		);
	return { FLOTILLA_MESH: sponsor.url, FLOTILLA_JOIN_TOKEN: token };
}
