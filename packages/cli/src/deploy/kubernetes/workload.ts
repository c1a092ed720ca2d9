import { posix } from 'node:path';
import { ADMIN_TOKEN, operationsVariables } from '../operations.ts';
import {
	commandOf,
	hostOf,
	keepsData,
	PORTS,
	portsFrom,
	REGISTRY_FILE,
	type Release,
	registryOf,
	secretsOf,
	USER,
	variablesOf,
} from '../release.ts';
import {
	imagesOf,
	type Server,
	serverVariables,
	sidecarVariables,
	variableOf,
} from '../servers.ts';
import {
	head,
	labelsOf,
	meshNamesOf,
	millicores,
	type Owner,
	type Placed,
	workloadKind,
} from './cluster.ts';
import { joinVariables, joinVolumes } from './mesh-join.ts';

/** How long a gateway keeps serving after its pod was deleted, until the Gateway has noticed. */
const LEAVE_SECONDS = 5;

const IN_POD = { server: '127.0.0.1', sidecar: '127.0.0.1' };

export const POD: object = {
	automountServiceAccountToken: false,
	// Their variables, such as ORDERS_PORT, could be taken for settings.
	enableServiceLinks: false,
	securityContext: {
		runAsNonRoot: true,
		runAsUser: USER,
		runAsGroup: USER,
		fsGroup: USER,
		fsGroupChangePolicy: 'OnRootMismatch',
		seccompProfile: { type: 'RuntimeDefault' },
	},
};

/** Has room for the telemetry that a whole app keeps. */
export const scratch = (name: string): object => ({ name, emptyDir: { sizeLimit: '4Gi' } });
export const mounted = (name: string): object => ({ name, mountPath: `/${name}` });

export const DATA_CLAIM: object = {
	metadata: { name: 'data' },
	spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } },
};

/** Returns the Deployment of a group, or its StatefulSet if it keeps data. */
export function workloadOf(placed: Placed): object {
	const { release, group } = placed;
	const stateful = {
		serviceName: hostOf(release, group),
		// No member is ready before the others run, and a rollback must replace a pod that is not ready.
		podManagementPolicy: 'Parallel',
		volumeClaimTemplates: [DATA_CLAIM],
	};
	const stateless = {
		strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 0, maxSurge: '25%' } },
	};
	return {
		...head('apps/v1', workloadKind(placed), placed),
		spec: {
			// With an autoscaler, each `kubectl apply` would reset the number.
			...(group.min === group.max && { replicas: group.min }),
			minReadySeconds: 5,
			selector: { matchLabels: labelsOf(placed) },
			...(keepsData(release, group) ? stateful : stateless),
			template: podOf(placed),
		},
	};
}

/** Returns the Job of `flotilla migrate`. */
export function migrationJob(owner: Owner): object {
	const { release } = owner;
	const container = {
		...containerOf(release, { cpus: 1, requestedCores: 0.25, memoryMiB: 512 }),
		command: commandOf(release, 'migrate'),
		volumeMounts: [mounted('tmp')],
	};
	return {
		...head('batch/v1', 'Job', owner),
		spec: {
			backoffLimit: 0,
			activeDeadlineSeconds: 1_800,
			template: {
				metadata: { labels: labelsOf(owner) },
				spec: {
					...POD,
					restartPolicy: 'Never',
					containers: [container],
					volumes: [scratch('tmp')],
				},
			},
		},
	};
}

function podOf(placed: Placed): object {
	const { release, group } = placed;
	const servers = imagesOf(release.servers, group);
	const services = meshNamesOf(group).map((name) => [`flotilla.service/${name}`, 'true']);
	return {
		metadata: {
			labels: { ...labelsOf(placed), ...Object.fromEntries(services) },
			annotations: { 'prometheus.io/scrape': 'true', 'prometheus.io/port': `${PORTS.operations}` },
		},
		spec: {
			...POD,
			serviceAccountName: group.name,
			terminationGracePeriodSeconds: release.stopSeconds + LEAVE_SECONDS,
			topologySpreadConstraints: [
				{
					maxSkew: 1,
					topologyKey: 'kubernetes.io/hostname',
					whenUnsatisfiable: release.storage === 'replicated' ? 'DoNotSchedule' : 'ScheduleAnyway',
					nodeTaintsPolicy: 'Honor',
					labelSelector: { matchLabels: labelsOf(placed) },
				},
			],
			...(servers.length > 0 && { initContainers: servers.map((one) => serverOf(placed, one)) }),
			containers: [processOf(placed)],
			volumes: [
				scratch('tmp'),
				...servers.map(({ service }) => scratch(`${service}-tmp`)),
				...(keepsData(release, group) ? [] : [scratch('data')]),
				...joinVolumes(release),
				...(registryOf(release)
					? [{ name: 'registry', configMap: { name: hostOf(release, { name: 'registry' }) } }]
					: []),
			],
		},
	};
}

function processOf(placed: Placed): object {
	const { release, group } = placed;
	const container = containerOf(release, group, secretsOf(release, group));
	const variables = Object.entries({
		...variablesOf(release, group),
		...operationsVariables(release, group),
		// A Service does not move kept connections, so their clients learn of the end only from a response.
		...(group.hasGateway && { FLOTILLA_LIMITS_IDLE_LINGER_MS: `${release.idleLingerMs}` }),
		...addressesOf(placed),
		...joinVariables(release),
		...(Object.assign(
			{},
			...imagesOf(release.servers, group).map((one) => sidecarVariables(one, IN_POD)),
		) as object),
	});
	return {
		...container,
		command: commandOf(release, 'run'),
		env: [
			...container.env,
			{ name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
			{ name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
			...variables.map(([name, value]) => ({ name, value })),
		],
		ports: portsFrom(PORTS.operations, group).map((containerPort, index) => ({
			name: index === 0 ? 'operations' : `operations-${index + 1}`,
			containerPort,
		})),
		...probesOf(),
		...(group.hasGateway && { lifecycle: { preStop: { sleep: { seconds: LEAVE_SECONDS } } } }),
		volumeMounts: [
			mounted('tmp'),
			mounted('data'),
			...joinVolumes(release).map(({ name }) => mounted(name)),
			...(registryOf(release)
				? [{ name: 'registry', mountPath: posix.dirname(REGISTRY_FILE) }]
				: []),
		],
	};
}

/** An init container that restarts begins before the process, and ends after its last call. */
function serverOf({ release, group }: Placed, server: Server): object {
	const { service, image, isGrpc, ports } = server;
	const check = isGrpc
		? { tcpSocket: { port: ports.own } }
		: { httpGet: { path: '/health', port: ports.own } };
	const token = { secretKeyRef: { name: release.app, key: variableOf(server, 'TOKEN') } };
	return {
		...containerOf(release, group),
		name: `${service}-server`,
		image,
		restartPolicy: 'Always',
		// The secret of the app would let it call as anybody.
		envFrom: [{ secretRef: { name: `${release.app}-${service}`, optional: true } }],
		env: [
			...Object.entries(serverVariables(server, IN_POD)).map(([name, value]) => ({ name, value })),
			{ name: 'SIDECAR_TOKEN', valueFrom: token },
		],
		startupProbe: { ...check, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150 },
		livenessProbe: { ...check, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 6 },
		volumeMounts: [{ name: `${service}-tmp`, mountPath: '/tmp' }],
	};
}

export function probesOf(scheme?: 'HTTPS'): object {
	const probe = (path: string, periodSeconds: number, failureThreshold: number) => ({
		httpGet: { path: `/health/${path}`, port: 'operations', scheme },
		periodSeconds,
		timeoutSeconds: 5,
		failureThreshold,
	});
	return {
		startupProbe: probe('live', 2, 150),
		livenessProbe: probe('live', 10, 6),
		readinessProbe: probe('ready', 5, 3),
	};
}

function addressesOf({ release, group }: Placed): Readonly<Record<string, string>> {
	if (release.storage !== 'replicated') return { FLOTILLA_LISTEN: `$(POD_IP):${PORTS.transport}` };
	const host = hostOf(release, group);
	const pods = Array.from({ length: group.min }, (_, index) => `${host}-${index}`);
	return {
		FLOTILLA_LISTEN: `0.0.0.0:${PORTS.transport}`,
		FLOTILLA_MEMBER: '$(POD_NAME)',
		FLOTILLA_MEMBERS: pods.map((pod) => `${pod}=${pod}.${host}:${PORTS.members}`).join(','),
	};
}

export function containerOf(
	release: Release,
	{
		cpus,
		requestedCores,
		memoryMiB,
		hasGateway = false,
	}: Pick<Placed['group'], 'cpus' | 'requestedCores' | 'memoryMiB'> & {
		readonly hasGateway?: boolean;
	},
	secrets: readonly string[] = secretsOf(release),
): Record<'env' | 'envFrom', readonly object[]> & Record<string, unknown> {
	const memory = `${memoryMiB}Mi`;
	return {
		name: 'app',
		image: release.image,
		// The secret may have settings of services, too. Without the named keys, no container starts.
		envFrom: [{ secretRef: { name: release.app } }],
		env: secrets.map((key) =>
			// It overrides `envFrom`. With the token, a captured service could read the data of all.
			key === ADMIN_TOKEN && !hasGateway
				? { name: key, value: '' }
				: { name: key, valueFrom: { secretKeyRef: { name: release.app, key } } },
		),
		// Node collects garbage in further threads, so a limit of `cpus` would throttle the event loops.
		resources: {
			requests: { cpu: millicores(requestedCores), memory },
			limits: { cpu: `${cpus + 1}`, memory },
		},
		securityContext: {
			readOnlyRootFilesystem: true,
			allowPrivilegeEscalation: false,
			capabilities: { drop: ['ALL'] },
		},
	};
}
