import { posix } from 'node:path';
import { type Files, yamlOf } from '../files.ts';
import { hasConsole } from '../operations.ts';
import { REGISTRY_FILE, type Release, registryOf } from '../release.ts';
import { type Cluster, head, labelsOf, type Placed } from './cluster.ts';
import { consoleObjects } from './console.ts';
import { controlPlaneObjects } from './control-plane.ts';
import { networkOf } from './network.ts';
import { rolloutScript } from './rollout-script.ts';
import { scalingOf } from './scaling.ts';
import { migrationJob, workloadOf } from './workload.ts';

/** Describes a release for Kubernetes 1.30 or newer: a file for each process, and a script that applies them in order. */
export function kubernetesFiles(release: Release, cluster: Cluster): Files {
	const owner = (name: string) => ({ release, cluster, group: { name } });
	const registry = registryOf(release);
	const processes = release.groups.map((group) => [
		`processes/${group.name}.yaml`,
		yamlOf(...objectsOf({ release, cluster, group })),
	]);
	return {
		// Only its own process can open an embedded database, and migrates it at its start.
		...(release.storage === 'postgres' && {
			'migrate.yaml': yamlOf(migrationJob(owner('migrate'))),
		}),
		...(release.mesh && { 'mesh.yaml': yamlOf(...controlPlaneObjects(release, cluster)) }),
		...(registry && {
			'processes/_registry.yaml': yamlOf({
				...head('v1', 'ConfigMap', owner('registry')),
				data: { [posix.basename(REGISTRY_FILE)]: registry },
			}),
		}),
		...Object.fromEntries(processes),
		...(hasConsole(release) && {
			'processes/console.yaml': yamlOf(...consoleObjects(release, cluster)),
		}),
		'rollout.sh': rolloutScript(release, cluster),
	};
}

function objectsOf(placed: Placed): readonly object[] {
	return [
		head('v1', 'ServiceAccount', placed),
		...networkOf(placed),
		workloadOf(placed),
		{
			...head('policy/v1', 'PodDisruptionBudget', placed),
			spec: { maxUnavailable: 1, selector: { matchLabels: labelsOf(placed) } },
		},
		...scalingOf(placed),
	];
}
