import type { Contract } from 'flotilla';
import { meshLimits } from '../limits.ts';
import {
	gatewayName,
	type MeshPolicy,
	mesh,
	mistakesReported,
	policyError,
	unknownName,
} from './policy.ts';

/**
 * Compares a policy with the contracts of its app.
 *
 * @returns The names of all services of the mesh, including the gateway and external apps.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: lists the unknown names, each with the nearest known one.
 */
export function checkedServices(policy: MeshPolicy, contracts: readonly Contract[]): string[] {
	const { external = [] } = mesh(policy);
	const operations = new Map<string, string[]>(external.map((name) => [name, []]));
	for (const { name, operations: own } of contracts) {
		operations.set(name, [...(operations.get(name) ?? []), ...own.keys()]);
	}
	const mistakes = mistakesIn(policy, operations).take(mistakesReported).toArray();
	if (mistakes.length > 0) throw policyError(mistakes);
	return [gatewayName, ...[...operations.keys()].sort()];
}

function* mistakesIn(
	{ allow, split = {} }: MeshPolicy,
	operations: ReadonlyMap<string, readonly string[]>,
): Generator<string> {
	const services = [...operations.keys()];
	const ofAll = [...new Set([...operations.values()].flat())];
	if (operations.has(gatewayName)) yield `'${gatewayName}' is a reserved name. Rename the service.`;
	if (services.length > meshLimits.services) {
		yield `The mesh has ${services.length} services, but may have ${meshLimits.services}.`;
	}
	for (const [index, { from, to, operations: named = [] }] of allow.entries()) {
		if (from !== '*' && from !== gatewayName && !operations.has(from)) {
			yield `allow.${index}.from: ${unknownName('service', from, [gatewayName, ...services])}`;
		}
		const known = to === '*' ? ofAll : operations.get(to);
		if (known === undefined) {
			yield `allow.${index}.to: ${unknownName('service', to, services)}`;
			continue;
		}
		for (const name of named.filter((one) => !known.includes(one))) {
			yield `allow.${index}.operations: ${unknownName('operation', name, known)}`;
		}
	}
	for (const name of Object.keys(split).filter((one) => !operations.has(one))) {
		yield `split: ${unknownName('service', name, services)}`;
	}
}
