import { nodesOf } from './json-schema-nodes.ts';
import type { WireSchema } from './schema.ts';
import { knownFields } from './unknown-fields.ts';
import { innerSchemasOf, type ZodSchema } from './zod-schema.ts';

const FILLING_KINDS: readonly unknown[] = ['default', 'prefault', 'catch'];
const CONTAINERS: readonly unknown[] = ['object', 'record', 'array', 'tuple'];

/** The fields of an object schema that have a default or a conversion that acts as one, themselves or at any depth. */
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
		for (const [name, field] of Object.entries(shape ?? {}))
			if (fills(field) || convertsAbsence(schema, name)) filled.add(name);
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
		const names = Object.keys(schema._zod?.def?.shape ?? {});
		if (names.some((name) => convertsAbsence(schema, name))) return true;
		for (const inner of innerSchemasOf(schema)) found.add(inner);
	}
	return false;
}

/** Whether an object gives a value to a field that is absent. Only a trial shows what a conversion does. */
function convertsAbsence(object: ZodSchema, name: string): boolean {
	const { def, constr } = object._zod ?? {};
	const field = def?.shape?.[name];
	if (!def || !constr || !field || !convertsItself(field)) return false;
	try {
		const alone = new constr({ ...def, shape: { [name]: field }, checks: [] });
		const { data } = alone.safeParse({}, { jitless: true });
		return data !== undefined && Object.hasOwn(data, name) && data[name] !== undefined;
	} catch (error) {
		// An asynchronous conversion has got the absent field, and its result comes too late.
		return (error as Error | undefined)?.constructor.name === '$ZodAsyncError';
	}
}

/** Whether a function of the contract's author gets the value as a whole. */
function convertsItself(field: ZodSchema): boolean {
	const found = new Set([field]);
	for (const schema of found) {
		const { type, transform, checks = [] } = schema._zod?.def ?? {};
		if (transform || checks.some((one) => one._zod?.def?.check === 'overwrite')) return true;
		if (!CONTAINERS.includes(type)) for (const inner of innerSchemasOf(schema)) found.add(inner);
	}
	return false;
}
