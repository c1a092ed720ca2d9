import { compareText } from '../order.ts';
import { protobufAnnotationsOf } from '../protobuf/annotations.ts';
import type { JsonSchema } from '../schema.ts';
import { knownFields } from '../unknown-fields.ts';

/**
 * The fields of an object in the order of their numbers, from 1. `null` takes the place of a removed field, so that
 * no number is ever given twice.
 */
export type NumberedFields = readonly (string | null)[];

/** The fields of each object of a contract, by the name of its schema. */
export type FieldTable = Readonly<Record<string, NumberedFields>>;

/** The number of each field that an object has now. */
export function numbersOf(fields: NumberedFields): ReadonlyMap<string, number> {
	return new Map(fields.flatMap((name, index) => (name === null ? [] : [[name, index + 1]])));
}

/** The numbers that the schema of an object gives to its fields itself. They replace those of the lock. */
export function declaredNumbersOf({ properties = {} }: JsonSchema): ReadonlyMap<string, number> {
	return new Map(
		Object.entries(properties as JsonSchema).flatMap(([name, schema]) => {
			const declared = protobufAnnotationsOf(schema)['x-protobuf-field'];
			return declared === undefined ? [] : [[name, declared.number]];
		}),
	);
}

/**
 * Numbers the fields of all objects of the given schemas. Fields keep their earlier numbers, new ones get the next.
 *
 * An object has the name of its schema. One without its own schema has the name of the object around it and
 * its field: `place.input.address`, also as an item of an array or a value of a record.
 *
 * @param schemas By name. References lead to other schemas of the same record: `#/$defs/NAME`.
 * @param earlier The numbers that were given before.
 */
export function numberFields(
	schemas: Readonly<Record<string, JsonSchema>>,
	earlier: FieldTable,
): FieldTable {
	const root = { $defs: schemas };
	const found = new Map<string, Set<string>>();
	for (const [name, schema] of Object.entries(schemas)) {
		collectFields(schema, name, { root, found, above: [] });
	}
	const numbered = Object.entries(earlier).map(([name, fields]): [string, NumberedFields] => {
		const left = found.get(name);
		return [name, fields.map((one) => (one !== null && left?.has(one) ? one : null))];
	});
	const table = new Map(numbered);
	for (const [name, fields] of found) {
		const known = table.get(name) ?? [];
		table.set(name, [...known, ...[...fields].filter((field) => !known.includes(field))]);
	}
	return Object.fromEntries([...table].toSorted(([a], [b]) => compareText(a, b)));
}

interface Collection {
	readonly root: JsonSchema;
	readonly found: Map<string, Set<string>>;
	/** The schemas around this one: an intersection may contain itself. */
	readonly above: readonly unknown[];
}

function collectFields(schema: unknown, name: string, { root, found, above }: Collection): void {
	if (typeof schema !== 'object' || schema === null || above.includes(schema)) return;
	const node = schema as JsonSchema;
	// The target has its own name.
	if (typeof node.$ref === 'string') return;
	const below = { root, found, above: [...above, schema] };
	const branches = [node.anyOf, node.oneOf].flatMap((one) => (one ?? []) as readonly unknown[]);
	const inner = branches.length > 0 ? branches : [node.items, node.additionalProperties];
	for (const one of inner) collectFields(one, name, below);
	if (branches.length > 0) return;
	const fields = knownFields({ ...node, $defs: root.$defs });
	if (fields.size === 0) return;
	const names = found.get(name) ?? new Set();
	if (declaredNumbersOf(node).size === 0) found.set(name, names);
	for (const [field, { schemas }] of fields) {
		names.add(field);
		for (const one of schemas) collectFields(one, `${name}.${field}`, below);
	}
}
