import { type JsonSchema, resolveReference } from './schema.ts';

/**
 * Some schemas and all that describe their parts, each once.
 *
 * @param seen The nodes to skip. It gets those that are found.
 */
export function* nodesOf(
	schemas: readonly unknown[],
	root: JsonSchema,
	seen: Set<unknown> = new Set(),
): Generator<JsonSchema> {
	const pending = [...schemas];
	for (const schema of pending) {
		if (typeof schema !== 'object' || schema === null || seen.has(schema)) continue;
		seen.add(schema);
		const node = schema as JsonSchema;
		yield node;
		if (typeof node.$ref === 'string') pending.push(resolveReference(node.$ref, root));
		pending.push(node.items, node.additionalProperties);
		for (const keyword of [
			'anyOf',
			'oneOf',
			'allOf',
			'prefixItems',
			'properties',
			'patternProperties',
		])
			pending.push(...Object.values(node[keyword] ?? {}));
	}
}
