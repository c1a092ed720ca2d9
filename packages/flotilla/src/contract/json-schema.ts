import type { Operation } from './compile-operations.ts';
import type { Contract } from './contract.ts';
import type { ContractDocument, DocumentOptions } from './document.ts';
import { compareText, inOrder } from './order.ts';
import type { JsonSchema, WireSchema } from './schema.ts';
import { Components } from './schema-components.ts';

/**
 * Describes all values that travel as one JSON Schema document (draft 2020-12). Its `$defs` contain a
 * schema for each input, output, declared error and event, such as `orders.v1.place.input`,
 * `orders.v1.place.output`, `orders.v1.place.errors.outOfStock` and `orders.v1.placed.data`, and the
 * schemas that these share, under their own names.
 *
 * A pure function of the contracts: the same contracts, in any order, give the same document, so that
 * it can be kept in version control and compared.
 *
 * @example
 * const document = jsonSchemaDocument({ title: 'Shop', version: '1.0.0', contracts: [Orders] });
 */
export function jsonSchemaDocument(options: DocumentOptions): ContractDocument {
	const { title, version, description } = options;
	const travelling = new Map(inOrder(options.contracts).flatMap((one) => travellingSchemas(one)));
	const reserved = Object.fromEntries([...travelling.keys()].map((name) => [name, {}]));
	const components = new Components('#/$defs/', reserved);
	const own = [...travelling].map(([name, { schema, comment }]): [string, JsonSchema] => [
		name,
		{ ...(comment !== undefined && { $comment: comment }), ...components.adopt(schema.json, name) },
	]);
	const all = { ...components.schemas(), ...Object.fromEntries(own) };
	return {
		$schema: 'https://json-schema.org/draft/2020-12/schema',
		$comment: `Version ${version}`,
		title,
		...(description !== undefined && { description }),
		$defs: Object.fromEntries(Object.entries(all).toSorted(([a], [b]) => compareText(a, b))),
	};
}

interface CommentedSchema {
	readonly schema: WireSchema;
	readonly comment?: string;
}

/**
 * The schemas of all values of a contract that travel, by name. Sorted by name, since the first schema that uses a
 * shared definition names it.
 */
export function travellingSchemas(
	{ name: service, version, operations, events }: Contract,
	prefix = `${service}.v${version}.`,
): readonly (readonly [string, CommentedSchema])[] {
	const ofOperations = [...operations.values()].flatMap((one) => schemasOfOperation(one, prefix));
	const ofEvents = [...events.values()].map(
		({ name, data }) => [`${prefix}${name}.data`, { schema: data }] as const,
	);
	return [...ofOperations, ...ofEvents].toSorted(([left], [right]) => compareText(left, right));
}

function schemasOfOperation(
	{ name, input, output, streaming, errors }: Operation,
	contract: string,
): readonly (readonly [string, CommentedSchema])[] {
	const prefix = `${contract}${name}`;
	const comment = streaming ? { comment: 'Each value of a streaming result.' } : {};
	return [
		...(input === undefined ? [] : [[`${prefix}.input`, { schema: input }] as const]),
		...(output === undefined
			? []
			: [[`${prefix}.output`, { schema: output, ...comment }] as const]),
		...[...errors.values()].map(
			({ code, data }) => [`${prefix}.errors.${code}`, { schema: data }] as const,
		),
	];
}
