import { covers, mayConnect, rulesBetween } from '../policy/decide.ts';
import { gatewayName, type MeshPolicy } from '../policy/policy.ts';

/** The ports that exports assume. */
export const ports = { transport: 7400, grpc: 7402 } as const;

/** The rules for one service, without wildcards: in another mesh they would also match the services of other apps. */
export interface Callee {
	readonly name: string;
	/** The services that may connect to its transport. */
	readonly peers: readonly string[];
	/** The services that may call it over gRPC or HTTP. Without `methods` they may call all. */
	readonly callers: readonly { readonly name: string; readonly methods?: readonly string[] }[];
}

/** The circumstances of an export. */
export interface Target {
	readonly namespace: string;
	readonly enforce: boolean;
}

export const transportNote = `The mesh sees only bytes on port ${ports.transport}, so it allows by service there, in both directions of each rule. Operations count only on port ${ports.grpc} (gRPC and HTTP).`;

export function calleesOf(policy: MeshPolicy, services: readonly string[]): Callee[] {
	return services
		.filter((name) => name !== gatewayName)
		.map((to) => ({
			name: to,
			peers: services.filter((from) => mayConnect(policy, from, to)),
			callers: services.flatMap((name) => {
				const rules = rulesBetween(policy, name, to);
				if (rules.some((rule) => covers(rule, '*'))) return [{ name }];
				const operations = new Set(rules.flatMap(({ operations = [] }) => operations));
				const methods = [...operations].map((one) => one.charAt(0).toUpperCase() + one.slice(1));
				return methods.length === 0 ? [] : [{ name, methods }];
			}),
		}));
}

/** Selects the pods of a service. */
export function podsOf(service: string): object {
	return { matchLabels: { 'app.kubernetes.io/name': service } };
}
