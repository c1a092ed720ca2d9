import type { Endpoint } from 'flotilla/run';
import { splitOf } from '../member/registry.ts';
import type { MeshPolicy } from '../policy/policy.ts';
import {
	assignment,
	cluster,
	connectionManager,
	listener,
	type Packed,
	pack,
	router,
	routes,
	typeUrlOf,
	upstreamTls,
} from './messages.ts';

/** The state from which resources are made. */
export interface World {
	readonly policy: MeshPolicy;
	readonly endpoints: ReadonlyMap<string, readonly Endpoint[]>;
}

/** The name of the certificate provider in the bootstrap file. */
export const providerName = 'mesh';

const source = { ads: {}, apiVersion: 2 };
const EDS = 3;

/**
 * Makes a resource of each type from its name: `products`, or `products/next` for the cluster of a release. Every name
 * has one. So a client of an unknown service gets an empty cluster and fails at once, instead of waiting 15 seconds.
 */
export const resourceMakers: ReadonlyMap<string, (name: string, world: World) => Packed> = new Map([
	[typeUrlOf(cluster), clusterOf],
	[typeUrlOf(assignment), assignmentOf],
	[typeUrlOf(listener), listenerOf],
	[typeUrlOf(routes), routesOf],
]);

function listenerOf(name: string): Packed {
	const filters = [{ name: 'router', config: pack(router, {}) }];
	return pack(listener, {
		name,
		api: { manager: pack(connectionManager, { rds: { source, name }, filters }) },
	});
}

function routesOf(name: string, { policy, endpoints }: World): Packed {
	const suffix = `.${policy.domain}`;
	const service = name.endsWith(suffix) ? name.slice(0, -suffix.length) : name;
	const split = splitOf(policy, service, endpoints.get(service) ?? []);
	const clusters =
		split === undefined
			? [{ name: service, weight: { value: 100 } }]
			: [...split].map(([release, value]) => ({
					name: `${service}/${release}`,
					weight: { value },
				}));
	const total = { value: clusters.reduce((sum, { weight }) => sum + weight.value, 0) };
	const route = { match: { prefix: '' }, action: { weighted: { clusters, total } } };
	return pack(routes, { name, hosts: [{ name, domains: ['*'], routes: [route] }] });
}

function clusterOf(name: string, { policy }: World): Packed {
	// With one name for both certificates, the client in C logs an error for each connection.
	const provider = (certificate: string) => ({ name: providerName, certificate });
	const validation = {
		names: [{ exact: `${name.split('/')[0]}.${policy.domain}` }],
		authorities: provider('authorities'),
	};
	const config = pack(upstreamTls, { common: { validation, identity: provider('identity') } });
	return pack(cluster, {
		name,
		discovery: EDS,
		eds: { source },
		socket: { name: 'envoy.transport_sockets.tls', config },
	});
}

/** The instances of other releases have the second priority: they get the calls of a release that fails. */
function assignmentOf(name: string, { endpoints }: World): Packed {
	const [service = '', release] = name.split('/');
	const { own, others } = Object.groupBy(endpoints.get(service) ?? [], (one) =>
		release === undefined || one.release === release ? 'own' : 'others',
	);
	const localities = [own, others]
		.filter((group) => group !== undefined)
		.map((group, priority) => ({
			locality: { subZone: String(priority) },
			endpoints: group.map((socket) => ({ endpoint: { address: { socket } } })),
			weight: { value: 1 },
			priority,
		}));
	return pack(assignment, { name, localities });
}
