import type { Callee, Target } from './callees.ts';

/** Configuration entries for a service. A service of Consul has one port, so `NAME-grpc` stands for the second. */
export function consul({ name, peers, callers }: Callee, { enforce }: Target): object[] {
	const entries = (Name: string, Protocol: string, sources: readonly object[]) => [
		{ Kind: 'service-defaults', Name, Protocol },
		{
			Kind: 'service-intentions',
			Name,
			Sources: enforce
				? [...sources, { Name: '*', Action: 'deny' }]
				: [{ Name: '*', Action: 'allow' }],
		},
	];
	const ofGrpc = callers.map(({ name: Name, methods }) => {
		if (methods === undefined) return { Name, Action: 'allow' };
		const allowed = { Action: 'allow', HTTP: { PathRegex: `/[^/]+/(${methods.join('|')})` } };
		// Other requests would get the default of the cluster, which may allow them.
		return { Name, Permissions: [allowed, { Action: 'deny', HTTP: { PathPrefix: '/' } }] };
	});
	return [
		...entries(
			name,
			'tcp',
			peers.map((Name) => ({ Name, Action: 'allow' })),
		),
		...entries(`${name}-grpc`, 'grpc', ofGrpc),
	];
}
