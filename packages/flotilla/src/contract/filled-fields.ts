import { nodesOf } from './json-schema-nodes.ts';
import type { WireSchema } from './schema.ts';
import { knownFields } from './unknown-fields.ts';
import { innerSchemasOf, type ZodSchema } from './zod-schema.ts';

const FILLING_KINDS: readonly unknown[] = ['default', 'prefault', 'catch'];

/** The fields of an object schema that have a default, themselves or at any depth. */
export function filledFields({ schema, json }: WireSchema): readonly string[] {
	// Zod omits a default beside a conversion from its JSON Schema, and `meta()` can show one that has no effect.
	if ('_zod' in schema) return filledByZod(schema as ZodSchema);
	return [...knownFields(json)]
		.filter(([, { schemas }]) => nodesOf(schemas, json).some((node) => 'default' in node))
		.map(([name]) => name);
}

function filledByZod(root: ZodSchema): readonly string[] {
	const filled = new Set<string>();
	const around = new Set([root]);
	for (const schema of around) {
		const { shape, type } = schema._zod?.def ?? {};
		for (const [name, field] of Object.entries(shape ?? {})) if (fills(field)) filled.add(name);
		const others = innerSchemasOf(schema).slice(Object.keys(shape ?? {}).length);
		if (type !== 'object' && type !== 'record') for (const inner of others) around.add(inner);
		else if (others.some(fills)) filled.add('*');
	}
	return [...filled];
}

function fills(field: ZodSchema): boolean {
	const found = new Set([field]);
	for (const schema of found) {
		if (FILLING_KINDS.includes(schema._zod?.def?.type)) return true;
		for (const inner of innerSchemasOf(schema)) found.add(inner);
	}
	return false;
}
