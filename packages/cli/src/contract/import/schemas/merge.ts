import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '@flotilla/server/cli';
import type { JsonSchema } from 'flotilla/gateway';
import { rulesOf } from './keywords.ts';

const ALTERNATIVES_MAX = 1_000;

interface Merging {
	readonly resolve: (reference: string) => JsonSchema;
	readonly note: (reason: string) => void;
	/** Returns the `allOf` of two schemas. */
	readonly intersect: (left: unknown, right: unknown) => JsonSchema;
}

/** Unites the parts of an `allOf`, which documents use for inheritance, so that its object has one list of fields. */
export function merged(schema: JsonSchema, merging: Merging): JsonSchema {
	const parts = [...partsOf(schema, merging, new Set())];
	const whole: Record<string, unknown> = {};
	for (const part of parts) {
		for (const [keyword, value] of Object.entries(rulesOf(part))) {
			whole[keyword] = Object.hasOwn(whole, keyword)
				? both(keyword, whole[keyword], value, merging)
				: value;
		}
	}
	for (const flag of ['nullable', 'readOnly', 'writeOnly']) {
		if (parts.some((part) => part[flag] === true)) whole[flag] = true;
	}
	return whole;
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

function both(
	keyword: string,
	left: unknown,
	right: unknown,
	{ note, intersect }: Merging,
): unknown {
	if (isDeepStrictEqual(left, right)) return left;
	if (keyword === 'properties')
		return bothProperties(left as JsonSchema, right as JsonSchema, intersect);
	if (keyword === 'required') return [left, right].flat();
	if (keyword === 'items') return intersect(left, right);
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
	const common = [left].flat().filter((one) => [right].flat().includes(one));
	if ((keyword === 'type' || keyword === 'enum') && common.length > 0) return common;
	note(`The parts of allOf differ in \`${keyword}\`, and only the last one counts`);
	return right;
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
