import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { MeshPolicy } from '@flotilla/mesh';
import {
	appSourceOf,
	configNamed,
	exitCodes,
	printRows,
	requireOwn,
	table,
	UsageError,
	warn,
} from '@flotilla/server/cli';
import {
	loadPolicy,
	type OpenProject,
	openProject,
	type Storage,
	warnOfConnectionTotal,
} from '@flotilla/server/project';
import { argumentsOf } from './arguments.ts';
import { composeFiles } from './compose.ts';
import { syncFiles } from './files.ts';
import { githubFiles } from './github.ts';
import { kubernetesFiles } from './kubernetes/manifests.ts';
import { type Release, releaseOf } from './release.ts';
import { systemdFiles } from './systemd.ts';

export type Target = 'kubernetes' | 'compose' | 'systemd' | 'github';

export interface DeployOptions {
	readonly out: string;
	readonly image?: string;
	readonly storage?: Storage;
	readonly namespace?: string;
	readonly gateway: string;
	readonly hostname?: string;
	readonly consoleTls?: string;
	readonly prometheus: string;
	readonly trustedProxies?: string;
	readonly config?: string;
	readonly check?: boolean;
	readonly json?: boolean;
}

/**
 * Writes or checks the files of a target.
 *
 * @returns The exit code.
 * @throws {UsageError} The configuration cannot run there. Nothing was written.
 */
export async function deploy(
	target: Target,
	path: string | undefined,
	options: DeployOptions,
): Promise<number> {
	const { out, image = '', storage, config = configNamed({}), check = false, json } = options;
	if (image === '' && target !== 'systemd') {
		throw new UsageError(`${target} needs --image, such as registry.example/shop:1.4.0.`);
	}
	if (options.consoleTls !== undefined && target !== 'kubernetes') {
		throw new UsageError('--console-tls applies only to kubernetes, so nothing was written.');
	}
	const opened = await openProject(path, { config, trustedProxies: options.trustedProxies });
	const release = releaseOf(opened, {
		image,
		storage,
		arguments: argumentsOf(opened.project, config),
	});
	if (release.storage === 'replicated' && (target === 'compose' || target === 'systemd')) {
		throw new UsageError(
			`Replicated databases need several machines, but ${target} runs on one. Use --storage sqlite or postgres.`,
		);
	}
	if (opened.settings.mesh?.url !== undefined) rejectDroppedMesh(target, release);
	const makers = {
		kubernetes: async (one: Release) => {
			const mesh = await meshOf(opened);
			requireTrustedProxies(one);
			if (mesh)
				warn(
					'mesh.ts only narrows the NetworkPolicies. The pods join no mesh, and get no TLS from it.',
				);
			return kubernetesFiles(one, { namespace: one.app, ...options, mesh });
		},
		compose: composeFiles,
		systemd: systemdFiles,
		github: githubFiles,
	};
	const files = syncFiles(await makers[target](release), { out, target, app: release.app, check });
	printRows(files, json, () => table(files.map(({ path: file, state }) => [state, file])));
	if (release.storage === 'postgres') await warnOfConnectionTotal(opened, release.groups);
	if (opened.settings.alertWebhook && release.telemetry === 'console' && target !== 'systemd') {
		warn('The collector does not read `alertWebhook`. Add FLOTILLA_ALERT_WEBHOOK to the secrets.');
	}
	if (files.some(({ state }) => state === 'yours')) {
		console.error(
			"Files marked 'yours' were neither changed nor checked. Delete one to get the generated version.",
		);
	}
	if (!files.some(({ state }) => state === 'stale')) return exitCodes.ok;
	console.error('Files are out of date. Run the command without --check.');
	return exitCodes.found;
}

/** Only a single process under systemd joins a mesh, by its configuration file. */
function rejectDroppedMesh(target: Target, { groups }: Release): void {
	const isAlone = groups.length === 1 && groups[0]?.max === 1;
	if (target === 'systemd' && isAlone && !process.env.FLOTILLA_MESH) return;
	throw new UsageError(
		`A mesh is configured, but the files for ${target} would not join it, so nothing was written. They give no process an identity, and open no port of the mesh. Remove mesh.url and FLOTILLA_MESH to deploy with the fleet's token, or start each process with \`flotilla run --mesh\`.`,
	);
}

function requireTrustedProxies({ trustedProxies }: Release): void {
	if (trustedProxies.length > 0) return;
	throw new UsageError(
		"The manifests put the gateway behind a Gateway, but trustedProxies is not set, so nothing was written. All clients would share the rate limits and sign-in attempts of one address. Name the subnet of the Gateway's pods in the setting trustedProxies, in FLOTILLA_TRUSTED_PROXIES, or by --trusted-proxies 10.0.0.0/8.",
	);
}

/** Imports the `mesh.ts` beside the configuration or the app, if there is one. */
async function meshOf({ project, settings }: OpenProject): Promise<MeshPolicy | undefined> {
	const source = appSourceOf(project, settings.app);
	const directories = [project.directory, ...(typeof source === 'string' ? [dirname(source)] : [])];
	const file = directories.map((directory) => join(directory, 'mesh.ts')).find(existsSync);
	if (file === undefined) return undefined;
	requireOwn(file);
	return loadPolicy(file);
}
