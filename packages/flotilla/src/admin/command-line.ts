// The logic of a generic command line for the operator API, driven by the schemas that the processes describe.

import type { JsonSchema } from '../contract/schema.ts';
import { allowedTypes, type KnownField, knownFields } from '../contract/unknown-fields.ts';
import { parseForeignJson, roundingProblem } from '../database/rows/exact-numbers.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { nearest } from '../errors/nearest.ts';
import { type AdminConnection, adminClient, allPages } from './client.ts';
import { type OperationDescription, OperationsAdmin } from './operations-contract.ts';
import type { AdminPage } from './request.ts';

/** Lists the admin operations of all processes, each once. @param contract Only those of this contract. */
export async function describeOperations(
	connection: AdminConnection,
	contract?: string,
): Promise<AdminPage<OperationDescription>> {
	const { list } = adminClient(OperationsAdmin, connection);
	const page = await allPages((options) => list({ contract }, options));
	const distinct = new Map(
		page.items.map(({ instance: _, ...one }) => [`${one.contract}/${one.name}`, one]),
	);
	return { ...page, items: [...distinct.values()] };
}

/**
 * Converts arguments to the input of an operation: `name=value` for each field, or one JSON object. A value is parsed as
 * JSON unless the field is a string.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`
 */
export function parseInput({ input }: OperationDescription, args: readonly string[]): unknown {
	const [first = ''] = args;
	if (args.length === 1 && first.startsWith('{')) return parseJson('The input', first);
	const fields = knownFields(input);
	const values = new Map<string, unknown>();
	for (const argument of args) {
		const [, name = '', text = ''] =
			/^([^=]+)=(.*)$/s.exec(argument) ?? reject(`The argument '${argument}' is not NAME=VALUE.`);
		const field = fields.get(name);
		if (field === undefined) {
			const similar = nearest(name, [...fields.keys()]);
			reject(`The input has no field '${name}'.${similar ? ` Did you mean '${similar}'?` : ''}`);
		}
		if (values.has(name)) reject(`The field '${name}' is given twice.`);
		const isString = allowedTypes(field.schemas, input)?.has('string') ?? true;
		values.set(name, isString ? text : parseJson(`The value of '${name}'`, text));
	}
	return Object.fromEntries(values);
}

/** A field of an input, for a help text. */
export interface InputField {
	/** `id=STRING`, or in brackets if it is optional. */
	readonly usage: string;
	/** Empty if the schema has none. */
	readonly description: string;
}

/** Describes the arguments that `parseInput` takes. */
export function inputFields({ input }: OperationDescription): readonly InputField[] {
	return [...knownFields(input)].map(([name, field]) => {
		const [schema] = field.schemas as readonly (JsonSchema | undefined)[];
		const usage = `${name}=${placeholderOf(field, input)}`;
		return {
			usage: field.required ? usage : `[${usage}]`,
			description: String(schema?.description ?? ''),
		};
	});
}

function placeholderOf({ schemas }: KnownField, root: JsonSchema): string {
	const choices = (schemas[0] as JsonSchema | undefined)?.enum;
	if (Array.isArray(choices)) return choices.join('|');
	const [type = 'string'] = allowedTypes(schemas, root) ?? [];
	if (type === 'boolean') return 'true|false';
	return type === 'object' || type === 'array' ? 'JSON' : type.toUpperCase();
}

/** Arranges items as the cells of a table, below a header with their fields. Escape the cells before you print them. */
export function tableOfItems(items: readonly object[]): readonly (readonly string[])[] {
	const fields = [...new Set(items.flatMap((item) => Object.keys(item)))];
	const header = fields.map((field) => field.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ').toUpperCase());
	const rows = items.map((item) => {
		const values = new Map(Object.entries(item));
		return fields.map((field) => {
			const value = values.get(field) ?? '';
			return typeof value === 'string' ? value : JSON.stringify(value);
		});
	});
	return [header, ...rows];
}

function parseJson(subject: string, text: string): unknown {
	try {
		return parseForeignJson(text, (numeral) => reject(`${subject}: ${roundingProblem(numeral)}.`));
	} catch (error) {
		if (!(error instanceof SyntaxError)) throw error;
		return reject(`${subject} must be JSON, such as 5, true or {"a":1}.`);
	}
}

function reject(message: string): never {
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', `${message} Nothing was changed.`);
}
