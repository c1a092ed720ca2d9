import { COLLECT, CONSOLE, consoleSecrets, throughGateway } from '../operations.ts';
import type { Release } from '../release.ts';
import type { Cluster, Owner } from './cluster.ts';
import { trustOf } from './mesh-join.ts';
import { singlePodObjects } from './single-pod.ts';
import { containerOf, mounted, POD, probesOf, scratch } from './workload.ts';

const TLS_ARGUMENTS = ['--tls-certificate', '/tls/tls.crt', '--tls-private-key', '/tls/tls.key'];

/** Returns the objects of the collector and its console. A volume keeps the telemetry and the audit log. */
export function consoleObjects(release: Release, cluster: Cluster): readonly object[] {
	const owner = { release, cluster, group: CONSOLE };
	return singlePodObjects(owner, CONSOLE.port, podOf(owner));
}

function podOf({ release, cluster: { consoleTls } }: Owner): object {
	const tls = consoleTls ? [{ name: 'tls', secret: { secretName: consoleTls } }] : [];
	const { envFrom: _, ...common } = containerOf(release, CONSOLE);
	const secrets = Object.entries(consoleSecrets(release)).map(([key, isNeeded]) => ({
		name: key,
		valueFrom: { secretKeyRef: { name: release.app, key, optional: !isNeeded } },
	}));
	const trust = trustOf(release);
	const volumes = [...tls, ...trust.volumes];
	const variables = Object.entries({ ...throughGateway(release), ...trust.variables });
	const container = {
		...common,
		command: [...COLLECT, ...(consoleTls ? TLS_ARGUMENTS : [])],
		env: [...secrets, ...variables.map(([name, value]) => ({ name, value }))],
		ports: [{ name: 'operations', containerPort: CONSOLE.port }],
		...probesOf(consoleTls ? 'HTTPS' : undefined),
		volumeMounts: ['tmp', 'data', ...volumes.map(({ name }) => name)].map(mounted),
	};
	return {
		...POD,
		terminationGracePeriodSeconds: release.stopSeconds,
		containers: [container],
		volumes: [scratch('tmp'), ...volumes],
	};
}
