import type { ProcessGroup } from '@flotilla/server/project';
import { type Files, yamlOf } from './files.ts';
import {
	COLLECT,
	CONSOLE,
	consoleSecrets,
	hasConsole,
	NO_ADMIN_TOKEN,
	operationsVariables,
	throughGateway,
} from './operations.ts';
import {
	commandOf,
	hostOf,
	keepsData,
	PORTS,
	REGISTRY_FILE,
	type Release,
	registryOf,
	secretsOf,
	shardsHostOf,
	USER,
	variablesOf,
} from './release.ts';
import { imagesOf, type Server, serverVariables, sidecarVariables, variableOf } from './servers.ts';

/** Describes the fewest instances of each process for Docker Compose, which does not scale. */
export function composeFiles(release: Release): Files {
	const { app, groups, storage } = release;
	const registry = registryOf(release);
	const migrate = { ...containerOf(release), command: commandOf(release, 'migrate') };
	const services = groups.map((group) => [hostOf(release, group), serviceOf(release, group)]);
	for (const group of groups) {
		for (const server of imagesOf(release.servers, group))
			services.push([hostsOf(release, group, server).server, serverOf(release, group, server)]);
	}
	const volumes = groups
		.filter((group) => keepsData(release, group))
		.map(({ name }) => [`${name}-data`, {}]);
	if (hasConsole(release)) {
		services.push([hostOf(release, CONSOLE), consoleOf(release)]);
		volumes.push(['console-data', {}]);
	}
	return {
		'compose.yaml': yamlOf({
			name: app,
			services: { ...(storage === 'postgres' && { migrate }), ...Object.fromEntries(services) },
			...(volumes.length > 0 && { volumes: Object.fromEntries(volumes) }),
		}),
		...(registry && { [registryName(release)]: registry }),
	};
}

/** JSON has no comment that could mark the file as generated, so its name does. */
function registryName({ app }: Release): string {
	return `${app}.generated-registry.json`;
}

function fromEnvFile(name: string, isNeeded: boolean): string {
	return `\${${name}:${isNeeded ? '?set it in .env' : '-'}}`;
}

function containerOf(release: Release, group?: ProcessGroup) {
	return {
		image: release.image,
		user: `${USER}:${USER}`,
		read_only: true,
		tmpfs: ['/tmp'],
		cap_drop: ['ALL'],
		security_opt: ['no-new-privileges:true'],
		env_file: [{ path: '.env', required: false }],
		environment: {
			...Object.fromEntries(
				secretsOf(release, group).map((name) => [name, fromEnvFile(name, true)]),
			),
			...(!group?.hasGateway && NO_ADMIN_TOKEN),
		},
	};
}

function serviceOf(release: Release, group: ProcessGroup): object {
	const container = containerOf(release, group);
	const alias = shardsHostOf(release, group);
	const servers = imagesOf(release.servers, group);
	const run = commandOf(release, 'run').join(' ');
	return {
		...container,
		// Only the container knows the name by which others reach it.
		command: ['sh', '-c', `exec ${run} --listen $$HOSTNAME:${PORTS.transport}`],
		environment: {
			...container.environment,
			...variablesOf(release, group),
			...operationsVariables(release, group),
			...Object.assign(
				{},
				...servers.map((one) => sidecarVariables(one, hostsOf(release, group, one))),
			),
		},
		...(group.hasGateway && {
			// Operators reach the whole app through the gateway's operations port, on this machine or through an SSH tunnel.
			ports: [
				`${PORTS.http}:${PORTS.http}`,
				`127.0.0.1:\${OPERATIONS_PORT:-${PORTS.operations + 100}}:${PORTS.operations}`,
			],
		}),
		volumes: [
			keepsData(release, group) ? `${group.name}-data:/data` : '/data',
			...(registryOf(release) ? [`./${registryName(release)}:${REGISTRY_FILE}:ro`] : []),
		],
		...(release.storage === 'postgres' && {
			depends_on: { migrate: { condition: 'service_completed_successfully' } },
		}),
		...(alias && { networks: { default: { aliases: [alias] } } }),
		healthcheck: healthCheckOf(PORTS.operations),
		restart: 'unless-stopped',
		stop_grace_period: `${release.stopSeconds}s`,
		deploy: {
			replicas: replicasOf(release, group),
			resources: { limits: { memory: `${group.memoryMiB}M` } },
		},
	};
}

/** Only one container can publish a port, or lock a volume. */
function replicasOf(release: Release, group: ProcessGroup): number {
	return group.hasGateway || keepsData(release, group) ? 1 : group.min;
}

function hostsOf(release: Release, group: ProcessGroup, { service }: Server) {
	return {
		server: hostOf(release, { name: `${service}-server` }),
		sidecar: hostOf(release, group),
	};
}

/** The health check of its sidecar covers it, because its image may have no program for one. */
function serverOf(release: Release, group: ProcessGroup, server: Server): object {
	return {
		...containerOf(release),
		image: server.image,
		env_file: [{ path: `${server.service}.env`, required: false }],
		environment: {
			...serverVariables(server, hostsOf(release, group, server)),
			SIDECAR_TOKEN: fromEnvFile(variableOf(server, 'TOKEN'), true),
		},
		...(release.storage === 'postgres' && {
			depends_on: { migrate: { condition: 'service_completed_successfully' } },
		}),
		restart: 'unless-stopped',
		deploy: {
			replicas: replicasOf(release, group),
			resources: { limits: { memory: `${group.memoryMiB}M` } },
		},
	};
}

function consoleOf(release: Release): object {
	const { env_file: _, ...container } = containerOf(release);
	const secrets = Object.entries(consoleSecrets(release));
	return {
		...container,
		command: COLLECT,
		environment: {
			...Object.fromEntries(secrets.map(([name, isNeeded]) => [name, fromEnvFile(name, isNeeded)])),
			...throughGateway(release),
		},
		ports: [`127.0.0.1:\${CONSOLE_PORT:-${CONSOLE.port}}:${CONSOLE.port}`],
		volumes: ['console-data:/data'],
		healthcheck: healthCheckOf(CONSOLE.port),
		restart: 'unless-stopped',
		deploy: { resources: { limits: { memory: `${CONSOLE.memoryMiB}M` } } },
	};
}

function healthCheckOf(port: number): object {
	// Podman 4 splits the arguments of a health check at spaces.
	const isReady = `fetch('http://127.0.0.1:${port}/health/ready').then(({ok})=>process.exit(ok?0:1))`;
	return { test: ['CMD', 'node', '-e', isReady], interval: '10s', start_period: '60s' };
}
