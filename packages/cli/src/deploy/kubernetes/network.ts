import { mayConnect } from '@flotilla/mesh';
import { hostOf, PORTS, portsFrom, shardsHostOf } from '../release.ts';
import { head, labelsOf, meshNamesOf, type Placed } from './cluster.ts';

/** Returns the objects that let traffic reach a group, and keep other traffic out. */
export function networkOf(placed: Placed): readonly object[] {
	const { group } = placed;
	return [...peerServices(placed), ...(group.hasGateway ? routeOf(placed) : []), policyOf(placed)];
}

function peerServices(placed: Placed): readonly object[] {
	const { release, group } = placed;
	const [own, ofAll] = [hostOf(release, group), shardsHostOf(release, group)];
	const selectors = new Map([[own, labelsOf(placed)]]);
	if (ofAll !== undefined && group.shard?.number === 1) {
		// Pods had this label before there were shards, so the name lists them throughout a rollout.
		const label = `flotilla.service/${group.shard.services[0]}`;
		selectors.set(ofAll, { 'app.kubernetes.io/part-of': release.app, [label]: 'true' });
	}
	return [...selectors].map(([name, selector]) => peerService(placed, name, selector));
}

function peerService(placed: Placed, name: string, selector: object): object {
	const service = head('v1', 'Service', placed);
	return {
		...service,
		metadata: { ...service.metadata, name },
		spec: {
			clusterIP: 'None',
			// A process is ready only when it reaches the others, which may wait for it in turn.
			publishNotReadyAddresses: true,
			selector,
			ports: peerPorts(placed).map((port) => ({ name: `tcp-${port}`, port })),
		},
	};
}

function routeOf(placed: Placed): readonly object[] {
	const { release, cluster } = placed;
	const [name, namespace] = cluster.gateway.split('/').toReversed();
	const service = head('v1', 'Service', placed);
	return [
		{
			...service,
			metadata: { ...service.metadata, name: release.app },
			spec: { selector: labelsOf(placed), ports: [{ name: 'http', port: PORTS.http }] },
		},
		{
			...head('gateway.networking.k8s.io/v1', 'HTTPRoute', placed),
			spec: {
				parentRefs: [{ name, namespace }],
				...(cluster.hostname && { hostnames: [cluster.hostname] }),
				rules: [{ backendRefs: [{ name: release.app, port: PORTS.http }] }],
			},
		},
	];
}

function policyOf(placed: Placed): object {
	const { release, cluster, group } = placed;
	const app = { podSelector: { matchLabels: { 'app.kubernetes.io/part-of': release.app } } };
	const [, monitoring] = new URL(cluster.prometheus).hostname.split('.');
	const rule = (ports: readonly number[], from?: readonly object[]) => ({
		from,
		ports: ports.map((port) => ({ port })),
	});
	return {
		...head('networking.k8s.io/v1', 'NetworkPolicy', placed),
		spec: {
			podSelector: { matchLabels: labelsOf(placed) },
			policyTypes: ['Ingress'],
			ingress: [
				...(group.hasGateway ? [rule([PORTS.http])] : []),
				...(group.services.length > 0 ? [rule(peerPorts(placed), peersOf(placed))] : []),
				rule(portsFrom(PORTS.operations, group), [
					{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': monitoring } } },
					// The console and the other gateways send the requests of operators there.
					...(group.hasGateway ? [app] : []),
				]),
			],
		},
	};
}

/** Selects the pods that may connect to a group. It is one of them, so the list is never empty, which would mean all. */
function peersOf({ release, cluster: { mesh }, group }: Placed): readonly object[] {
	const app = { 'app.kubernetes.io/part-of': release.app };
	if (mesh === undefined || mesh.enforce === false) return [{ podSelector: { matchLabels: app } }];
	const named = mesh.allow.flatMap(({ from, to }) => [from, to]).filter((name) => name !== '*');
	const all = new Set([
		...release.groups.flatMap(meshNamesOf),
		...Object.keys(release.elsewhere),
		...named,
	]);
	// Labels of services stay right while a rollout moves a service to another process.
	return [...all]
		.filter((from) => group.services.some((to) => mayConnect(mesh, from, to)))
		.map((from) => ({
			podSelector: { matchLabels: { ...app, [`flotilla.service/${from}`]: 'true' } },
		}));
}

function peerPorts({ release, group }: Placed): readonly number[] {
	return [
		...portsFrom(PORTS.transport, group),
		...(release.storage === 'replicated' ? [PORTS.members] : []),
		...(release.mesh ? portsFrom(PORTS.meshGrpc, group) : []),
	];
}
