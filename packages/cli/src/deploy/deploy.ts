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
	checkStart,
	furtherShards,
	loadPolicy,
	type OpenProject,
	observeInputs,
	openProject,
	type Storage,
	separateGroups,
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
	using inputs = await observeInputs();
	const opened = await openProject(path, { config, trustedProxies: options.trustedProxies });
	// Shards need `flotilla up` there, which has other default processes.
	const isUp = target === 'systemd' && furtherShards(opened.settings).length > 0;
	const groups = opened.groups ?? (isUp ? separateGroups(opened.app) : undefined);
	const release = releaseOf(
		{ ...opened, groups },
		{
			image,
			storage,
			arguments: argumentsOf(opened.project, config),
		},
	);
	if (release.storage === 'replicated' && (target === 'compose' || target === 'systemd')) {
		throw new UsageError(
			`Replicated databases need several machines, but ${target} runs on one. Use --storage sqlite or postgres.`,
		);
	}
	const imaged = release.servers.find(({ image, hasCommand }) => image && !hasCommand);
	if (target === 'systemd' && imaged !== undefined) {
		throw new UsageError(
			`systemd runs no image, so the external service '${imaged.service}' needs a \`command\`. Nothing was written.`,
		);
	}
	checkMesh(target, opened);
	await checkStart(opened, inputs);
	const makers = {
		kubernetes: async (one: Release) => {
			const mesh = one.mesh ?? (await meshOf(opened));
			requireTrustedProxies(one);
			if (mesh !== one.mesh)
				warn(
					'mesh.ts only narrows the NetworkPolicies. To let the pods join a mesh with mutual TLS, import it as the setting mesh.policy.',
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
	if (files.some(({ state }) => state === 'yours')) {
		console.error(
			"Files marked 'yours' were neither changed nor checked. Delete one to get the generated version.",
		);
	}
	if (!files.some(({ state }) => state === 'stale')) return exitCodes.ok;
	console.error('Files are out of date. Run the command without --check.');
	return exitCodes.found;
}

/** Under systemd, `run` or `up` joins or runs the mesh of the configuration file. Pods join the one of their manifests. */
function checkMesh(target: Target, { settings }: OpenProject): void {
	const { url, policy } = settings.mesh ?? {};
	if (url !== undefined && (target !== 'systemd' || process.env.FLOTILLA_MESH)) {
		throw new UsageError(
			`A mesh is configured, but the files for ${target} would not join it, so nothing was written. They give no process an identity at ${url}. Remove mesh.url and FLOTILLA_MESH. With mesh.policy, kubernetes and systemd run their own control plane.`,
		);
	}
	if (policy === undefined) return;
	if (target === 'compose') {
		throw new UsageError(
			"Compose gives a container no identity with which it could join a mesh, so nothing was written. Deploy to kubernetes or systemd, or remove mesh.policy to use the fleet's token.",
		);
	}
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
