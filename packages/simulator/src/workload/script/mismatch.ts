import type { Operation } from 'flotilla/internal';
import { missingScope } from 'flotilla/internal';
import { droppedFieldsOf } from '../inputs/dropped-fields.ts';
import type { Schema } from '../inputs/literals.ts';
import { problemOf, shortNameOf, type Target } from '../targets.ts';
import type { CallLink, ScriptedCall } from './script.ts';

type SavedCall = Pick<ScriptedCall, 'operation' | 'input' | 'principal' | 'links'>;

/**
 * Returns the target of a saved call.
 *
 * @param sourceOf Returns the operation whose response a link needs; `undefined` if there is no such call.
 * @throws {TypeError} It no longer fits. It would be rejected or miss its rows, and its regression would pass.
 */
export function checkedTargetOf(
	call: SavedCall,
	targets: readonly Target[],
	sourceOf: (link: CallLink) => Operation | undefined,
): Target {
	const { operation } = call;
	const target = targets.find((one) => shortNameOf(one.operation) === operation);
	const problem = target
		? mismatchOf(call, target, sourceOf)
		: 'the workload has no such operation';
	if (target !== undefined && problem === undefined) return target;
	throw new TypeError(
		`A saved call of '${operation}' no longer fits the app (${problem}), so nothing was replayed. Correct that call, or delete the regression.`,
	);
}

function mismatchOf(
	{ input, principal, links = [] }: SavedCall,
	target: Target,
	sourceOf: (link: CallLink) => Operation | undefined,
): string | undefined {
	const { auth = 'public' } = target.operation;
	if (auth !== 'public' && missingScope(auth, principal?.scopes ?? []) !== undefined)
		return `its principal lacks the scope '${auth}'`;
	for (const link of links) {
		const source = sourceOf(link);
		if (source === undefined) return `the call that returns its ${link.to.join('.')} is missing`;
		if (!mayHave(source.output?.json as Schema | undefined, link.from))
			return `${source.address} does not return '${link.from.join('.')}'`;
	}
	const problem = problemOf(target, input);
	if (problem !== undefined) return problem;
	const [dropped] = droppedFieldsOf(target.operation, input);
	return dropped && `its input has no field '${dropped.join('.')}'`;
}

/** Follows plain objects and lists. Any other schema may have the path. */
function mayHave(schema: Schema | undefined, [key, ...rest]: readonly string[]): boolean {
	if (schema === undefined) return false;
	const { type, properties, additionalProperties, items } = schema;
	if (key === undefined) return type !== 'object' && type !== 'array';
	if (typeof items === 'object') return /^\d+$/.test(key) && mayHave(items, rest);
	if (properties === undefined || additionalProperties) return true;
	return mayHave(properties[key], rest);
}
