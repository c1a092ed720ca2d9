import type { Contract } from '../contract/contract.ts';
import { type JsonSchema, resolveReference } from '../contract/schema.ts';

/**
 * The names of the fields that contracts declare as secret: in `secret` or `http.cookie` of an operation, or with
 * `writeOnly` or the format `password` in the schema of an input or an event.
 */
export function secretNamesOf(contracts: readonly Contract[]): string[] {
	const names = contracts.flatMap(({ operations, events }) => [
		...operations
			.values()
			.flatMap(({ secret, http, input }) => [
				...secret,
				...(http?.cookieField === undefined ? [] : [http.cookieField]),
				...markedIn(input?.json),
			]),
		...events.values().flatMap(({ data }) => markedIn(data.json)),
	]);
	return [...new Set(names)];
}

function markedIn(root: JsonSchema = {}): string[] {
	const isMarked = (schema: unknown, seen: Set<unknown>): boolean => {
		if (!isNode(schema) || seen.has(schema)) return false;
		seen.add(schema);
		if (schema.writeOnly === true || schema.format === 'password') return true;
		// A list, a record or a union is as secret as its members. An object has names of its own.
		const { properties: _, $ref, ...members } = schema;
		const target = typeof $ref === 'string' ? resolveReference($ref, root) : undefined;
		return [target, ...Object.values(members)].some((one) => isMarked(one, seen));
	};
	const namesIn = (schema: unknown): string[] => {
		if (!isNode(schema)) return [];
		const own = Object.entries(isNode(schema.properties) ? schema.properties : {});
		return [
			...own.flatMap(([name, field]) => (isMarked(field, new Set()) ? [name] : [])),
			...Object.values(schema).flatMap(namesIn),
		];
	};
	return namesIn(root);
}

function isNode(value: unknown): value is JsonSchema {
	return typeof value === 'object' && value !== null;
}
