// The keywords of JSON Schema for which zod has no counterpart.
import type { JsonSchema } from 'flotilla/internal';
import { ALSO, expressionOf } from './keywords.ts';
import { type Check, excluding, matching, type SchemaNode } from './schema-node.ts';

interface Reading {
	/** Reads a schema for the same value. */
	readonly same: (schema: unknown) => SchemaNode;
	/** Reads a schema for a part of the value. */
	readonly part: (schema: unknown) => SchemaNode;
}

export function furtherChecks(raw: JsonSchema, reading: Reading): readonly Check[] {
	return [ofAnyValue, ofLists, ofObjects].flatMap((find) => [...find(raw, reading)]);
}

/** Why no check can stand for a rule of a schema, if there is such a rule. */
export function uncheckedRule(raw: JsonSchema): string | undefined {
	const isDynamic = ['if', 'dependencies', 'dependentSchemas', 'contains', ALSO].some(
		(keyword) => keyword in raw,
	);
	const keywords = [
		'$dynamicRef',
		'$recursiveRef',
		...(isDynamic ? ['unevaluatedItems', 'unevaluatedProperties'] : []),
	];
	const keyword = keywords.find((one) => one in raw && raw[one] !== true);
	if (keyword !== undefined) return `the rule \`${keyword}\` cannot be checked`;
	const patterns = [raw.pattern ?? [], Object.keys(raw.patternProperties ?? {})].flat();
	const isReadable = patterns.every((one) => typeof one === 'string' && expressionOf(one));
	return isReadable ? undefined : 'JavaScript cannot read a pattern';
}

function* ofAnyValue(raw: JsonSchema, { same }: Reading): Iterable<Check> {
	if ('not' in raw) yield excluding('not', same(raw.not));
	if ('if' in raw)
		yield { keyword: 'if', test: 'conditional', schemas: [raw.if, raw.then, raw.else].map(same) };
	for (const rules of (raw[ALSO] ?? []) as readonly unknown[]) yield matching('allOf', same(rules));
	const values = 'const' in raw ? [raw.const] : raw.enum;
	if (Array.isArray(values) && values.some((value) => typeof value === 'object' && value !== null))
		yield { keyword: 'enum', test: 'equalsOneOf', data: [values] };
}

function* ofLists(raw: JsonSchema, { part }: Reading): Iterable<Check> {
	const {
		prefixItems,
		minItems = 0,
		maxItems = Infinity,
		minContains = 1,
		maxContains = Infinity,
	} = raw;
	if (raw.uniqueItems === true) yield { keyword: 'uniqueItems', test: 'uniqueItems' };
	if ('contains' in raw)
		yield {
			keyword: 'contains',
			test: 'itemCount',
			data: [minContains, maxContains],
			schemas: [part(raw.contains)],
		};
	if (!Array.isArray(prefixItems)) return;
	if (
		Number(minItems) > prefixItems.length ||
		(maxItems !== Infinity && maxItems !== prefixItems.length)
	)
		yield {
			keyword: 'length of a tuple',
			test: 'itemCount',
			data: [minItems, maxItems],
			schemas: [{}],
		};
}

function* ofObjects(raw: JsonSchema, reading: Reading): Iterable<Check> {
	const { minProperties, maxProperties } = raw;
	if (minProperties !== undefined)
		yield { keyword: 'minProperties', test: 'fieldCount', data: [minProperties, Infinity] };
	if (maxProperties !== undefined)
		yield { keyword: 'maxProperties', test: 'fieldCount', data: [0, maxProperties] };
	for (const keyword of ['dependencies', 'dependentRequired', 'dependentSchemas']) {
		for (const [name, given] of Object.entries(raw[keyword] ?? {})) {
			const condition = reading.part({ type: 'object', required: [name] });
			const consequence = reading.same(Array.isArray(given) ? { required: given } : given);
			yield { keyword, test: 'conditional', schemas: [condition, consequence, {}] };
		}
	}
	yield* ofNames(raw, reading);
}

function* ofNames(raw: JsonSchema, { part }: Reading): Iterable<Check> {
	const namesBesides = (...others: readonly SchemaNode[]): SchemaNode => ({
		type: 'string',
		checks: [excluding('names', ...others)],
	});
	const fields = (keyword: string, ...schemas: readonly SchemaNode[]): Check => ({
		keyword,
		test: 'fieldsMatch',
		schemas,
	});
	const patterns = Object.entries(raw.patternProperties ?? {}).map(
		([pattern, schema]) => [{ type: 'string', pattern }, part(schema)] as const,
	);
	for (const [names, values] of patterns) yield fields('patternProperties', names, values);
	const {
		additionalProperties = raw.unevaluatedProperties ?? true,
		properties = {},
		required = [],
	} = raw;
	if ('patternProperties' in raw && additionalProperties !== true) {
		const others = namesBesides(
			{ enum: Object.keys(properties as object) },
			...patterns.map(([names]) => names),
		);
		yield fields('additionalProperties', others, part(additionalProperties));
	}
	// A record has the rule in the schema of its keys.
	const isRecord = Object.keys({ ...(properties as object), ...(required as object) }).length === 0;
	if ('propertyNames' in raw && !isRecord)
		yield fields('propertyNames', namesBesides(part(raw.propertyNames)), { anyOf: [] });
}
