import { type JsonSchema, resolveReference } from 'flotilla/internal';

/**
 * The fields that schemas add to a base by `allOf`, if they are `readOnly` or `writeOnly`, or may contain such fields. The base
 * lets unknown fields pass, so it has to name these.
 */
export function heirsFields(base: JsonSchema, root: JsonSchema): ReadonlyMap<string, unknown> {
	const all = Object.values(
		resolveReference('#/components/schemas', root) as Readonly<Record<string, JsonSchema>>,
	);
	const fields = new Map<string, unknown[]>();
	for (const parts of all
		.map((schema) => partsOf(schema, root))
		.filter((parts) => parts.has(base))) {
		parts.delete(base);
		for (const [name, field] of [...parts].flatMap(({ properties }) =>
			Object.entries(properties ?? {}),
		))
			fields.set(name, [...(fields.get(name) ?? []), field]);
	}
	return new Map(
		[...fields]
			.filter(([, anyOf]) => hasFlag(anyOf, root))
			.map(([name, anyOf]) => [name, { anyOf }]),
	);
}

function partsOf(schema: JsonSchema, root: JsonSchema): Set<JsonSchema> {
	const parts = new Set([schema]);
	for (const { $ref, allOf = [] } of parts) {
		if (typeof $ref === 'string') parts.add(resolveReference($ref, root) as JsonSchema);
		for (const part of allOf as readonly JsonSchema[]) parts.add(part);
	}
	return parts;
}

function hasFlag(schemas: unknown, root: JsonSchema): boolean {
	const found = new Set([schemas]);
	for (const one of found) {
		if (typeof one !== 'object' || one === null) continue;
		const { $ref, readOnly, writeOnly } = one as JsonSchema;
		if (readOnly === true || writeOnly === true) return true;
		if (typeof $ref === 'string') found.add(resolveReference($ref, root));
		for (const inner of Object.values(one)) found.add(inner);
	}
	return false;
}
