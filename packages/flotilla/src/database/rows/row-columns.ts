import {
	type JsonSchema,
	jsonSchemaOf,
	resolveReference,
	type Schema,
} from '../../contract/schema.ts';
import { typeOf } from '../../contract/unknown-fields.ts';

/** The form in which a row's schema takes a column, or the elements of an array in it. */
export interface Column {
	readonly property: string;
	/** The JSON types that the property may have, and `date` and `bigint`; empty if the schema does not say. */
	readonly types: ReadonlySet<unknown>;
	/** The formats of its strings, such as `date-time`. */
	readonly formats: ReadonlySet<unknown>;
	/** Whether to convert 0 and 1 to booleans. */
	readonly boolean: boolean;
	/** Whether the property takes only text, so that numbers and JSON arrive as their text. */
	readonly text: boolean;
	/** Whether to convert integers to `bigint`. */
	readonly bigint: boolean;
	/** Whether to parse text as JSON. */
	readonly json: boolean;
	/** Whether to convert bytes to base64. */
	readonly base64: boolean;
	/** Whether to omit the property if the column is null. */
	readonly optional: boolean;
	/** The same for the element of an array at an index. */
	element(index: number): Column;
}

/** JSON Schema has no types for `Date` and `bigint`, so each library is asked in its own way to name them. */
const optionsByVendor: Readonly<Record<string, Record<string, unknown>>> = {
	zod: {
		unrepresentable: 'any',
		override({ zodSchema, jsonSchema }: ZodNode): void {
			const { type } = zodSchema._zod.def;
			if (type === 'date' || type === 'bigint') jsonSchema.type = type;
		},
	},
	valibot: {
		errorMode: 'ignore',
		overrideSchema: ({ valibotSchema: { type } }: { valibotSchema: { type: string } }) =>
			type === 'date' || type === 'bigint' ? { type } : undefined,
	},
	arktype: {
		fallback: {
			date: () => ({ type: 'date' }),
			domain: ({ domain }: { domain: string }) => ({ type: domain }),
			default: ({ base }: { base: object }) => base,
		},
	},
};

interface ZodNode {
	readonly zodSchema: { readonly _zod: { readonly def: { readonly type: string } } };
	readonly jsonSchema: { type?: string };
}

/** Returns the columns of a schema by both spellings: `created_at` and `createdAt`. */
export function columnsOf(schema: Schema): ReadonlyMap<string, Column> {
	const root = jsonSchemaOf(schema, optionsByVendor[schema?.['~standard']?.vendor]);
	const shapes = alternatives(root, root);
	const properties = new Set(shapes.flatMap((shape) => Object.keys(propertiesOf(shape))));
	const columns = new Map<string, Column>();
	for (const property of properties) {
		const given = shapes.map((shape) => propertiesOf(shape)[property]);
		const isRequired = shapes.every((shape) =>
			((shape.required ?? []) as readonly string[]).includes(property),
		);
		columns.set(property, columnOf(property, given, root, isRequired));
	}
	for (const property of properties) {
		const name = snakeCase(property);
		// A property with the exact name of the column takes precedence.
		if (!properties.has(name)) columns.set(name, columns.get(property) as Column);
	}
	return columns;
}

const ANY = columnOf('', [], {}, true);

/** A column of which the schema says nothing. */
export function anyColumn(property: string): Column {
	return { ...ANY, property };
}

function columnOf(
	property: string,
	given: readonly unknown[],
	root: JsonSchema,
	isRequired: boolean,
): Column {
	const nodes = given
		.filter((node) => typeof node === 'object')
		.flatMap((node) => alternatives(node as JsonSchema, root));
	const types = new Set(nodes.flatMap(typesOf));
	const tupleLength = Math.max(0, ...nodes.map((node) => tupleOf(node).length));
	const elements: Column[] = [];
	return {
		property,
		types,
		formats: new Set(nodes.map(({ format }) => format)),
		boolean: types.has('boolean') && !types.has('number'),
		text: types.has('string') && [...types].every((type) => type === 'string' || type === 'null'),
		bigint: types.has('bigint') && !types.has('number'),
		json: types.has('object') || types.has('array'),
		base64: nodes.some((node) => node.contentEncoding === 'base64'),
		optional: !isRequired && !types.has('null'),
		element(index) {
			const at = Math.min(index, tupleLength);
			elements[at] ??= columnOf(property, elementsAt(nodes, at), root, true);
			return elements[at];
		},
	};
}

function tupleOf({ prefixItems = [] }: JsonSchema): readonly unknown[] {
	return prefixItems as readonly unknown[];
}

function elementsAt(arrays: readonly JsonSchema[], index: number): readonly unknown[] {
	return arrays.map((array) => tupleOf(array)[index] ?? array.items);
}

function propertiesOf(shape: JsonSchema): JsonSchema {
	return (shape.properties ?? {}) as JsonSchema;
}

/** Returns the alternative schemas of a value: splits unions and merges intersections. */
function alternatives(
	node: JsonSchema,
	root: JsonSchema,
	followed: readonly string[] = [],
): readonly JsonSchema[] {
	const { $ref: reference, allOf } = node;
	if (typeof reference === 'string') {
		if (followed.includes(reference)) return [];
		const target = resolveReference(reference, root) as JsonSchema;
		return alternatives(target, root, [...followed, reference]);
	}
	const either = node.anyOf ?? node.oneOf;
	if (Array.isArray(either)) return either.flatMap((one) => alternatives(one, root, followed));
	if (!Array.isArray(allOf)) return [node];
	return allOf
		.map((part) => alternatives(part, root, followed))
		.reduce((left, right) => left.flatMap((one) => right.map((other) => merged(one, other))));
}

function merged(left: JsonSchema, right: JsonSchema): JsonSchema {
	return {
		...left,
		...right,
		properties: { ...propertiesOf(left), ...propertiesOf(right) },
		required: [...((left.required ?? []) as []), ...((right.required ?? []) as [])],
	};
}

function typesOf({ type, enum: values, const: value }: JsonSchema): readonly unknown[] {
	if (type !== undefined) return [type].flat().map((one) => (one === 'integer' ? 'number' : one));
	if (Array.isArray(values)) return values.map(typeOf);
	return value === undefined ? [] : [typeOf(value)];
}

/** The name of the column for a property: `created_at` for `createdAt`. */
export function snakeCase(property: string): string {
	return property.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
