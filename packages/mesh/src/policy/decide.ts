import { gatewayName, type MeshPolicy, type MeshRule } from './policy.ts';

/** `wouldDeny`: no rule allows the call, but the policy is not enforced. */
export type Decision = 'allowed' | 'denied' | 'wouldDeny';

/**
 * Decides whether one service may call an operation of another. The library, the gRPC server and the proxy all ask here.
 *
 * @param operation Its name; `:events` for the events of `to`; `*` for a request that names no operation.
 */
export function decide(policy: MeshPolicy, from: string, to: string, operation: string): Decision {
	const isAllowed = rulesBetween(policy, from, to).some((rule) => covers(rule, operation));
	return decisionOf(policy, isAllowed);
}

/** Like `decide`, for a call that names a principal without a token of the gateway. */
export function decideVouched(
	policy: MeshPolicy,
	from: string,
	to: string,
	operation: string,
): Decision {
	const rules = rulesBetween(policy, from, to);
	return decisionOf(
		policy,
		rules.some((rule) => rule.vouches && covers(rule, operation)),
	);
}

/**
 * Whether one service needs connections to another, for firewalls. A callee also connects to its callers: it delivers
 * events, and asks about their transactions and sagas. Ignores `enforce`.
 */
export function mayConnect(policy: MeshPolicy, from: string, to: string): boolean {
	if (to === gatewayName) return false;
	if (rulesBetween(policy, from, to).length > 0) return true;
	return from !== gatewayName && rulesBetween(policy, to, from).length > 0;
}

/** The rules of each policy by `from` and `to`, so that a decision takes the same time with 10,000 of them. */
const indexes = new WeakMap<MeshPolicy, Map<string, Map<string, MeshRule[]>>>();

/** The rules that apply to the calls of one service to another. */
export function rulesBetween(policy: MeshPolicy, from: string, to: string): readonly MeshRule[] {
	if (from === to) return [{ from, to, vouches: true }];
	let index = indexes.get(policy);
	if (index === undefined) {
		const byCaller = [...Map.groupBy(policy.allow, (rule) => rule.from)];
		index = new Map(byCaller.map(([name, rules]) => [name, Map.groupBy(rules, (rule) => rule.to)]));
		indexes.set(policy, index);
	}
	const own = index.get(from);
	const ofAll = index.get('*');
	return [
		...(own?.get(to) ?? []),
		...(own?.get('*') ?? []),
		...(ofAll?.get(to) ?? []),
		...(ofAll?.get('*') ?? []),
	];
}

/** Whether a rule allows an operation, named as for `decide`. */
export function covers({ operations, events }: MeshRule, operation: string): boolean {
	if (operations === undefined && events === undefined) return true;
	return operation === ':events' ? events === true : operations?.includes(operation) === true;
}

function decisionOf({ enforce = true }: MeshPolicy, isAllowed: boolean): Decision {
	if (isAllowed) return 'allowed';
	return enforce ? 'denied' : 'wouldDeny';
}
