import { type Callee, podsOf, ports, type Target } from './callees.ts';

const group = 'policy.linkerd.io';

interface Resource {
	readonly apiVersion: string;
	readonly kind: string;
	readonly metadata: { readonly name: string; readonly namespace: string };
	readonly spec: object;
}

/** A Server for each port of a service, a route for each method that a rule names, and their authorizations. */
export function linkerd(
	{ name, peers, callers }: Callee,
	{ namespace, enforce }: Target,
): object[] {
	// Names of services have no dot, so these names cannot collide.
	const named = (part: string) => ({ name: `${name}.${part}`, namespace });
	const server = (port: keyof typeof ports, proxyProtocol: string): Resource => ({
		apiVersion: `${group}/v1beta3`,
		kind: 'Server',
		metadata: named(port),
		spec: {
			podSelector: podsOf(name),
			port: ports[port],
			proxyProtocol,
			accessPolicy: enforce ? 'deny' : 'audit',
		},
	});
	const grpc = server('grpc', 'unknown');
	const route = (part: string, path: object): Resource => ({
		apiVersion: `${group}/v1beta3`,
		kind: 'HTTPRoute',
		metadata: named(part),
		spec: { parentRefs: [referenceTo(grpc)], rules: [{ matches: [{ path }] }] },
	});
	const callersOf = (method: string): string[] =>
		callers.filter(({ methods }) => methods?.includes(method) ?? true).map((one) => one.name);
	const methods = [...new Set(callers.flatMap((one) => one.methods ?? []))];
	return [
		...opened(server('transport', 'opaque'), peers),
		grpc,
		...methods.flatMap((method) => {
			const part = `call${method.replace(/[A-Z]/g, '-$&').toLowerCase()}`;
			return opened(
				route(part, { type: 'RegularExpression', value: `/[^/]+/${method}` }),
				callersOf(method),
			);
		}),
		...opened(route('others', { type: 'PathPrefix', value: '/' }), callersOf('')),
	];
}

function opened(target: Resource, services: readonly string[]): Resource[] {
	const head = { apiVersion: `${group}/v1alpha1`, metadata: target.metadata };
	const identityRefs = services.map((name) => ({ kind: 'ServiceAccount', name }));
	const clients = { ...head, kind: 'MeshTLSAuthentication', spec: { identityRefs } };
	const spec = {
		targetRef: referenceTo(target),
		requiredAuthenticationRefs: [referenceTo(clients)],
	};
	return [target, clients, { ...head, kind: 'AuthorizationPolicy', spec }];
}

function referenceTo({ kind, metadata: { name } }: Resource): object {
	return { group, kind, name };
}
