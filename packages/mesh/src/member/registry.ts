import { isIP } from 'node:net';
import { FlotillaError } from 'flotilla';
import { eitherRegistry, serviceName } from 'flotilla/internal';
import { type Endpoint, type Registry, staticRegistry } from 'flotilla/run';
import type { Snapshot } from '../control/messages.ts';
import type { MeshPolicy } from '../policy/policy.ts';
import { ReleaseName } from '../policy/schemas.ts';
import type { DataPlane } from './data-plane.ts';

/** The instances of a snapshot that have one kind of port, by service. */
export function endpointsIn(
	{ instances }: Snapshot,
	kind: 'port' | 'httpsPort',
): Map<string, Endpoint[]> {
	const endpoints = new Map<string, Endpoint[]>();
	for (const { serves, host, [kind]: port, release, zone, weight } of instances) {
		if (port === undefined) continue;
		const endpoint = {
			host,
			port,
			...(release && { release }),
			...(zone && { zone }),
			...(weight && { weight }),
		};
		// Clients of gRPC and HTTP name a service without its version.
		for (const service of new Set(kind === 'port' ? serves : serves.map(serviceName))) {
			const known = endpoints.get(service) ?? [];
			// A successor may have the address of a process that has crashed.
			const place = known.findIndex((one) => one.port === port && one.host === host);
			known[place < 0 ? known.length : place] = endpoint;
			endpoints.set(service, known);
		}
	}
	return endpoints;
}

/** The percentages of the releases of a service; `undefined` if it has no split, or none of these releases runs. */
export function splitOf(
	{ split = {} }: MeshPolicy,
	service: string,
	endpoints: readonly Endpoint[],
): Map<string, number> | undefined {
	const weights = Object.entries(split[service] ?? {}).filter(
		([name, weight]) => weight > 0 && endpoints.some(({ release }) => release === name),
	);
	return weights.length === 0 ? undefined : new Map(weights);
}

/** Gives each release its share, however many instances it has. Other releases get calls only when these fail. */
export function weighted(
	policy: MeshPolicy,
	service: string,
	endpoints: readonly Endpoint[],
): readonly Endpoint[] {
	const split = splitOf(policy, serviceName(service), endpoints);
	if (split === undefined) return endpoints;
	return [...Map.groupBy(endpoints, ({ release = '' }) => release)].flatMap(([release, same]) =>
		same.map((endpoint) => ({ ...endpoint, weight: (split.get(release) ?? 0) / same.length })),
	);
}

/** The registry of a process in a mesh. The control plane lists the services that `own` does not. */
export function meshRegistry(plane: DataPlane, own: Registry | undefined): Registry {
	const read = (): Registry =>
		staticRegistry(Object.fromEntries(endpointsIn(plane.snapshot, 'port')));
	const known = new Map<
		string,
		{ readonly source: readonly Endpoint[]; readonly endpoints: readonly Endpoint[] }
	>();
	let listed = read();
	plane.onChange(() => {
		listed = read();
		known.clear();
	});
	const both = eitherRegistry(own, {
		instancesOf: (service) => listed.instancesOf(service),
		onChange: (listener) => plane.onChange(listener),
	}) as Registry;
	return {
		...both,
		instancesOf: (service) => {
			const source = both.instancesOf(service);
			const last = known.get(service);
			if (last?.source === source) return last.endpoints;
			const endpoints = weighted(plane.snapshot.policy, service, source);
			known.set(service, { source, endpoints });
			return endpoints;
		},
	};
}

/** Whether other processes can connect to an address on which this one listens. */
export function isReachable(host: string): boolean {
	return isIP(host) !== 0 && host !== '0.0.0.0' && host !== '::';
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the control plane would not list the instance. */
export function checkListed(host: string | undefined, release: string | undefined): void {
	if (host !== undefined && !isReachable(host)) {
		const message = `The mesh cannot advertise ${host} to other processes. Listen on the IP address of this machine.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	if (ReleaseName.optional().safeParse(release).success) return;
	const message = `The release '${release}' must be 1 to 63 letters, digits and . _ + -.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
