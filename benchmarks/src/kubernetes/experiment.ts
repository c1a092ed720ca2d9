import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathOf, report } from '../scaling/commands.ts';
import { buildImages } from './images.ts';
import { PARTS } from './parts.ts';
import { checkMachine, inSandbox } from './sandbox.ts';
import { sh } from './shell.ts';

export const clusterEngines: readonly string[] = [
	'kubernetes',
	'etcd',
	'coredns',
	'containers',
	'compose',
	'buildah',
	'postgres',
	'pgbouncer',
];

/** Builds the images, and runs each part in a new sandbox. A part that fails leaves its logs. */
export async function kubernetes(
	only: readonly string[] | undefined,
	reusesImages: boolean,
): Promise<void> {
	const parts = only ?? [...PARTS.keys()];
	for (const part of parts)
		assert.ok(PARTS.has(part), `There is no part '${part}', only ${[...PARTS.keys()].join(', ')}.`);
	checkMachine();
	await sh(
		'which kubelet etcd coredns catatonit containerd podman docker-compose buildah psql pgbouncer',
	).catch(() =>
		assert.fail(`An engine is missing. Run \`npm run engines -- ${clusterEngines.join(' ')}\`.`),
	);
	if (!reusesImages) await buildImages();
	const main = [process.execPath, '--conditions=flotilla-src', pathOf('../kubernetes/run-part.ts')];
	for (const part of parts) {
		const directory = await mkdtemp(join(tmpdir(), 'flotilla-cluster-'));
		const isGood = await inSandbox([...main, part], directory);
		if (isGood) await rm(directory, { recursive: true });
		report({ part, logs: isGood ? undefined : directory }, isGood);
	}
}
