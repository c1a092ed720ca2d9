import { type Callee, podsOf, ports, type Target, transportNote } from './callees.ts';

/** Strict mutual TLS and an AuthorizationPolicy for a service. */
export function istio({ name, peers, callers }: Callee, { namespace, enforce }: Target): object[] {
	const apiVersion = 'security.istio.io/v1';
	const selector = podsOf(name);
	const rule = (sources: readonly string[], port: number, methods?: readonly string[]) => ({
		// Istio reads `cluster.local` as its own trust domain.
		from: [
			{ source: { principals: sources.map((one) => `cluster.local/ns/${namespace}/sa/${one}`) } },
		],
		to: [
			{
				operation: {
					ports: [String(port)],
					...(methods && { paths: methods.map((method) => `*/${method}`) }),
				},
			},
		],
	});
	const rules = [
		rule(peers, ports.transport),
		...callers.map((one) => rule([one.name], ports.grpc, one.methods)),
	];
	const annotations = {
		'kubernetes.io/description': transportNote,
		...(!enforce && { 'istio.io/dry-run': 'true' }),
	};
	return [
		{
			apiVersion,
			kind: 'PeerAuthentication',
			metadata: { name, namespace },
			spec: { selector, mtls: { mode: 'STRICT' } },
		},
		{
			apiVersion,
			kind: 'AuthorizationPolicy',
			metadata: { name, namespace, annotations },
			spec: { selector, action: 'ALLOW', rules },
		},
	];
}
