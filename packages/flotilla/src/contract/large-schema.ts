import type { StandardJSONSchemaV1 } from '@standard-schema/spec';
import type { JsonSchema, Schema } from './schema.ts';
import { innerSchemasOf, type ZodSchema } from './zod-schema.ts';

type Side = 'input' | 'output';
type Options = StandardJSONSchemaV1.Options;

/** A schema of zod, with the members that its conversion reads. */
interface Convertible extends ZodSchema {
	readonly _zod: NonNullable<ZodSchema['_zod']>;
	readonly '~standard': StandardJSONSchemaV1.Props;
	meta?(): { readonly id?: string } | undefined;
}

/** A schema that was converted without descending into the named schemas in it. */
interface Conversion {
	readonly json: JsonSchema;
	readonly named: readonly Convertible[];
}

const conversions = new WeakMap<object, Partial<Record<Side, Conversion>>>();

/**
 * Returns the same zod schema for a contract with hundreds of operations that refer to one large graph. A contract needs the JSON
 * Schema of each input and output, and zod would convert the whole graph each time. With this, each schema that has
 * `meta({ id })` is converted once. `flotilla contract import` writes it where it matters.
 *
 * @example
 * queries: { getInvoice: { input: Id, output: largeSchema(Invoice) } }
 */
export function largeSchema<S extends Schema>(schema: S): S {
	const root = schema as Schema as Convertible & Schema;
	const standard = root['~standard'];
	const converter = (side: Side) => (options: Options) => {
		const isUsual = options.target === 'draft-2020-12' && options.libraryOptions === undefined;
		return (isUsual && root._zod && assembled(root, side)) || standard.jsonSchema[side](options);
	};
	const jsonSchema = { input: converter('input'), output: converter('output') };
	return Object.create(schema, { '~standard': { value: { ...standard, jsonSchema } } });
}

/** Returns `undefined` if the parts cannot be put together: two have one name, or one has a cycle without a name. */
function assembled(root: Convertible, side: Side): JsonSchema | undefined {
	const $defs = new Map<string, unknown>();
	const all = new Set([root]);
	for (const schema of all) {
		const { json, named } = conversionOf(schema, side);
		const own = (json.$defs ?? {}) as JsonSchema;
		const id = idOf(schema);
		if (Object.keys(own).length !== named.length + Number(id !== undefined)) return undefined;
		if (id !== undefined && $defs.has(id)) return undefined;
		if (id !== undefined) $defs.set(id, own[id]);
		for (const one of named) all.add(one);
	}
	return {
		...conversionOf(root, side).json,
		...($defs.size > 0 && { $defs: Object.fromEntries($defs) }),
	};
}

function conversionOf(schema: Convertible, side: Side): Conversion {
	const known = conversions.get(schema) ?? {};
	conversions.set(schema, known);
	known[side] ??= converted(schema, side);
	return known[side];
}

function converted(schema: Convertible, side: Side): Conversion {
	const named = namedSchemasIn(schema);
	const undos = named.map(masked);
	try {
		return { json: schema['~standard'].jsonSchema[side]({ target: 'draft-2020-12' }), named };
	} finally {
		for (const undo of undos) undo();
	}
}

/** Keeps zod from descending into a schema, both to convert it and to look for transforms. Returns the function that undoes it. */
function masked({ _zod: internals }: Convertible): () => void {
	const { def, parent, toJSONSchema } = internals as typeof internals & {
		readonly toJSONSchema?: unknown;
	};
	Object.assign(internals, {
		def: Object.create(def as object, { type: { value: 'named' } }),
		parent: undefined,
		toJSONSchema: () => ({}),
	});
	return () => void Object.assign(internals, { def, parent, toJSONSchema });
}

/** The nearest named schemas within one. */
function namedSchemasIn(root: Convertible): readonly Convertible[] {
	const named: Convertible[] = [];
	const found = new Set([root]);
	for (const schema of found) {
		if (schema !== root && idOf(schema) !== undefined) named.push(schema);
		else {
			for (const inner of [...innerSchemasOf(schema), schema._zod.parent ?? schema])
				found.add(inner as Convertible);
		}
	}
	return named;
}

function idOf(schema: Convertible): string | undefined {
	return schema.meta?.()?.id;
}
