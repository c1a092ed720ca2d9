import { isDeepStrictEqual } from 'node:util';
import type { Operation } from 'flotilla/internal';
import { asUploaded } from './files.ts';
import type { Schema } from './literals.ts';

/** Such as `['lines', '0', 'sku']`. */
type Path = readonly string[];

/**
 * The fields of a valid input that its handler would never see. The JSON Schema does not say whether a library keeps or
 * converts an undeclared field, so this validates the input without it. An asynchronous schema drops none.
 */
export function droppedFieldsOf(operation: Operation, input: unknown): readonly Path[] {
	const schema = operation.input;
	return undeclaredFieldsOf(schema?.json as Schema | undefined, input).filter((path) => {
		const [whole, reduced] = [input, without(input, path)].map((one) =>
			schema?.check(asUploaded(operation, one)),
		);
		return !(whole instanceof Promise) && isDeepStrictEqual(whole, reduced);
	});
}

/** An example may have such fields. A saved call must not: they would look like a change of its contract. */
export function withoutDroppedFields(operation: Operation, input: unknown): unknown {
	return droppedFieldsOf(operation, input).reduce(without, input);
}

/** Follows plain objects and lists. */
function undeclaredFieldsOf(schema: Schema | undefined, value: unknown): readonly Path[] {
	if (schema === undefined || typeof value !== 'object' || value === null) return [];
	if (schema['x-file'] !== undefined) return [];
	const { properties, items } = schema;
	const isList = Array.isArray(value) && typeof items === 'object';
	return Object.entries(value).flatMap(([key, member]): readonly Path[] => {
		const own = isList ? items : properties?.[key];
		if (own === undefined) return properties === undefined ? [] : [[key]];
		return undeclaredFieldsOf(own, member).map((path) => [key, ...path]);
	});
}

function without(value: unknown, [key = '', ...rest]: Path): unknown {
	if (Array.isArray(value)) return value.with(Number(key), without(value[Number(key)], rest));
	const { [key]: member, ...others } = value as Record<string, unknown>;
	return rest.length === 0 ? others : { ...(value as object), [key]: without(member, rest) };
}
