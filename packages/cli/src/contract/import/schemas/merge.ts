import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '@flotilla/server/cli';
import type { JsonSchema } from 'flotilla/internal';
import { ALSO, rulesOf } from './keywords.ts';

const ALTERNATIVES_MAX = 1_000;

interface Merging {
	readonly resolve: (reference: string) => JsonSchema;
	/** Returns the `allOf` of two schemas. */
	readonly intersect: (left: unknown, right: unknown) => JsonSchema;
}

/** Unites the parts of an `allOf`, which documents use for inheritance, so that its object has one list of fields. */
export function merged(schema: JsonSchema, merging: Merging): JsonSchema {
	const parts = [...partsOf(schema, merging, new Set())];
	const whole: Record<string, unknown> = {};
	const also: unknown[] = [];
	for (const part of parts) {
		for (const [keyword, value] of Object.entries(separated(rulesOf(part), also))) {
			const united = Object.hasOwn(whole, keyword)
				? both(keyword, whole[keyword], value, merging)
				: value;
			if (united === undefined) also.push({ [keyword]: value });
			else whole[keyword] = united;
		}
	}
	if (also.length > 0) whole[ALSO] = also;
	for (const flag of ['nullable', 'readOnly', 'writeOnly']) {
		if (parts.some((part) => part[flag] === true)) whole[flag] = true;
	}
	return whole;
}

/** Moves the keywords that only make sense together to `also`, and returns the others. */
function separated(rules: JsonSchema, also: unknown[]): JsonSchema {
	const { [ALSO]: earlier = [], ...others } = rules as Record<string, unknown>;
	also.push(...(earlier as readonly unknown[]));
	for (const group of [
		['if', 'then', 'else'],
		['contains', 'minContains', 'maxContains'],
	]) {
		const own = group.filter((keyword) => keyword in others);
		if (own.length > 0)
			also.push(Object.fromEntries(own.map((keyword) => [keyword, others[keyword]])));
		for (const keyword of own) delete others[keyword];
	}
	// In OpenAPI 3.0 these are flags on the bound of the same part.
	for (const [flag, bound] of [
		['exclusiveMinimum', 'minimum'],
		['exclusiveMaximum', 'maximum'],
	] as const) {
		if (others[flag] === true && bound in others) others[flag] = others[bound];
		else if (typeof others[flag] === 'boolean') delete others[flag];
	}
	return others;
}

function* partsOf(schema: JsonSchema, merging: Merging, seen: Set<unknown>): Iterable<JsonSchema> {
	if (seen.has(schema)) return;
	seen.add(schema);
	const { $ref, allOf = [], ...own } = schema;
	if (typeof $ref === 'string') yield* partsOf(merging.resolve($ref), merging, seen);
	for (const part of allOf as readonly JsonSchema[]) yield* partsOf(part, merging, seen);
	// A base schema may list the schemas that inherit from it.
	const { oneOf, anyOf, ...base } = own;
	const isHeir = ({ $ref: target }: JsonSchema): boolean =>
		typeof target === 'string' &&
		[...seen].some(
			(one) =>
				(one as JsonSchema).allOf !== undefined &&
				(one as JsonSchema).allOf === merging.resolve(target).allOf,
		);
	yield ((oneOf ?? anyOf ?? []) as readonly JsonSchema[]).some(isHeir) ? base : own;
}

/** Returns `undefined` if no one value stands for both. */
function both(keyword: string, left: unknown, right: unknown, { intersect }: Merging): unknown {
	if (isDeepStrictEqual(left, right)) return left;
	if (keyword === 'properties')
		return bothProperties(left as JsonSchema, right as JsonSchema, intersect);
	if (keyword === 'required') return [left, right].flat();
	if (['items', 'additionalProperties', 'propertyNames'].includes(keyword)) {
		if (left === false || right === false) return false;
		return left === true ? right : right === true ? left : intersect(left, right);
	}
	if (keyword === 'uniqueItems') return true;
	if (keyword === 'oneOf' || keyword === 'anyOf') {
		if ((left as unknown[]).length * (right as unknown[]).length > ALTERNATIVES_MAX) {
			throw new UsageError(
				`An allOf of unions has more than ${ALTERNATIVES_MAX} combinations. Nothing was written. Leave its operations out with --only.`,
			);
		}
		return (left as unknown[]).flatMap((one) =>
			(right as unknown[]).map((other) => ({ allOf: [one, other] })),
		);
	}
	if (typeof left === 'number' && typeof right === 'number' && /min|max/i.test(keyword)) {
		return /min/i.test(keyword) ? Math.max(left, right) : Math.min(left, right);
	}
	if (keyword !== 'type' && keyword !== 'enum') return undefined;
	const [first, second] = [left, right].map((one) => {
		const values = [one].flat();
		return keyword === 'type' && values.includes('number') ? [...values, 'integer'] : values;
	}) as [unknown[], unknown[]];
	const common = first.filter((one) => second.some((other) => isDeepStrictEqual(one, other)));
	return common.length > 0 ? common : undefined;
}

function bothProperties(
	left: JsonSchema,
	right: JsonSchema,
	intersect: Merging['intersect'],
): JsonSchema {
	const shared = Object.keys(right).filter(
		(name) => Object.hasOwn(left, name) && !isDeepStrictEqual(left[name], right[name]),
	);
	return {
		...left,
		...right,
		...Object.fromEntries(shared.map((name) => [name, intersect(left[name], right[name])])),
	};
}
