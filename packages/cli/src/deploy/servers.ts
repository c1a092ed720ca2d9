// The servers of external services that run from their own images, beside the processes of those services.

import type { ProcessGroup, Reject } from '@flotilla/server/project';
import type { App } from 'flotilla';

/** The server of an external service. */
export interface Server {
	readonly service: string;
	readonly image: string | undefined;
	readonly hasCommand: boolean;
	readonly isGrpc: boolean;
	/** Its own port, that for events, and that of its sidecar. They differ for all servers, which may share a pod. */
	readonly ports: { readonly own: number; readonly events: number; readonly sidecar: number };
}

/** The names by which a server and its sidecar reach each other. */
interface Hosts {
	readonly server: string;
	readonly sidecar: string;
}

const FIRST_PORT = 8100;

export function serversOf(
	{ services }: App,
	groups: readonly ProcessGroup[],
	reject: Reject,
): readonly Server[] {
	const external = services.flatMap(({ server }) => server ?? []);
	return external.map(({ contract: { name }, image, command, protocol }, index) => {
		const crowded = groups.find(({ services, cpus }) => services.includes(name) && cpus > 1);
		if (crowded !== undefined && image !== undefined) {
			reject(
				[crowded.name, 'cpus'],
				`The server of '${name}' can have only one sidecar. Use \`instances\` in place of \`cpus\`.`,
			);
		}
		const [own, isGrpc] = [FIRST_PORT + 3 * index, protocol === 'grpc'];
		const ports = { own, events: isGrpc ? own + 1 : own, sidecar: own + 2 };
		return { service: name, image, hasCommand: command !== undefined, isGrpc, ports };
	});
}

/** The servers with an image that run beside a group, or beside any. */
export function imagesOf(
	servers: readonly Server[],
	group?: Pick<ProcessGroup, 'services'>,
): readonly Server[] {
	return servers.filter(
		({ image, service }) => image !== undefined && (!group || group.services.includes(service)),
	);
}

/** The variable of a setting of the service. */
export function variableOf({ service }: Server, setting: string): string {
	return `${service.replaceAll('-', '_').toUpperCase()}_${setting}`;
}

/** Returns the variables of a sidecar, without its token. */
export function sidecarVariables(server: Server, hosts: Hosts): Readonly<Record<string, string>> {
	const { own, events, sidecar } = server.ports;
	const listens = hosts.sidecar === '127.0.0.1' ? hosts.sidecar : '0.0.0.0';
	return {
		[variableOf(server, 'URL')]: `http://${hosts.server}:${own}`,
		...(server.isGrpc && {
			[variableOf(server, 'EVENTS_URL')]: `http://${hosts.server}:${events}`,
		}),
		[variableOf(server, 'LISTEN')]: `${listens}:${sidecar}`,
	};
}

/** Returns the variables of a server, without its token. */
export function serverVariables(
	{ ports, isGrpc }: Server,
	hosts: Hosts,
): Readonly<Record<string, string>> {
	return {
		// A kubelet probes the address of the pod.
		HOST: '0.0.0.0',
		PORT: `${ports.own}`,
		...(isGrpc && { EVENTS_PORT: `${ports.events}` }),
		SIDECAR_URL: `http://${hosts.sidecar}:${ports.sidecar}`,
		DATA_DIRECTORY: '/tmp',
	};
}
