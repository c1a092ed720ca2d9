import { LAUNCHER } from '../../build/layout.ts';
import { hostOf, PORTS, type Release } from '../release.ts';
import { type Cluster, head, labelsOf, meshNamesOf, type Owner } from './cluster.ts';
import { CONTROL_PLANE } from './mesh-join.ts';
import { singlePodObjects } from './single-pod.ts';
import { containerOf, mounted, POD, probesOf, scratch } from './workload.ts';

const RBAC = 'rbac.authorization.k8s.io';

/** Returns the objects of the control plane of a mesh. A volume keeps the key of its authority. */
export function controlPlaneObjects(release: Release, cluster: Cluster): readonly object[] {
	const owner = { release, cluster, group: CONTROL_PLANE };
	return [
		...accessOf(owner),
		// The control plane fills it, and `kubectl apply` keeps that data.
		head('v1', 'ConfigMap', owner),
		...singlePodObjects(owner, CONTROL_PLANE.port, podOf(owner)),
	];
}

/** The control plane reviews tokens, reads the pods of silent processes, and publishes its authorities. */
function accessOf(owner: Owner): readonly object[] {
	const { namespace } = owner.cluster;
	const name = hostOf(owner.release, CONTROL_PLANE);
	const subjects = [{ kind: 'ServiceAccount', name: CONTROL_PLANE.name, namespace }];
	const rules = [
		{ apiGroups: [''], resources: ['pods'], verbs: ['get'] },
		{ apiGroups: [''], resources: ['configmaps'], resourceNames: [name], verbs: ['get', 'patch'] },
	];
	return [
		head('v1', 'ServiceAccount', owner),
		{ ...head(`${RBAC}/v1`, 'Role', owner), rules },
		{
			...head(`${RBAC}/v1`, 'RoleBinding', owner),
			subjects,
			roleRef: { apiGroup: RBAC, kind: 'Role', name },
		},
		{
			...head(`${RBAC}/v1`, 'ClusterRoleBinding', owner),
			metadata: { name: `${namespace}:${name}`, labels: labelsOf(owner) },
			subjects,
			roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'system:auth-delegator' },
		},
	];
}

function podOf(owner: Owner): object {
	const container = {
		// It loads the configuration of the app, which may need the secrets.
		...containerOf(owner.release, CONTROL_PLANE),
		command: serveCommand(owner),
		ports: [{ name: 'operations', containerPort: PORTS.operations }],
		...probesOf(),
		volumeMounts: ['tmp', 'data'].map(mounted),
	};
	return {
		...POD,
		serviceAccountName: CONTROL_PLANE.name,
		automountServiceAccountToken: true,
		terminationGracePeriodSeconds: owner.release.stopSeconds,
		containers: [container],
		volumes: [scratch('tmp')],
	};
}

function serveCommand({ release, cluster }: Owner): readonly string[] {
	const namesModule = release.arguments[0]?.startsWith('--') === false;
	return [
		'node',
		LAUNCHER,
		'mesh',
		'serve',
		...(namesModule ? ['--app'] : []),
		...release.arguments,
		'--data=/data/mesh',
		`--listen=0.0.0.0:${CONTROL_PLANE.port}`,
		`--operations=0.0.0.0:${PORTS.operations}`,
		// Gateways have that token, and could ask for the certificate of any service with it.
		'--no-admin-token',
		`--kubernetes=${cluster.namespace}`,
		`--config-map=${hostOf(release, CONTROL_PLANE)}`,
		...release.groups.map((group) => `--account=${group.name}=${meshNamesOf(group)}`),
	];
}
