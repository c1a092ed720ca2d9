import {
	type JsonSchema,
	jsonSchemaOf,
	resolveReference,
	type Schema,
} from '../contract/schema.ts';
import { typeOf } from '../contract/unknown-fields.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { SqlRow } from '../host/database.ts';
import { isTypedText, type TypedText } from '../host/typed-text.ts';
import { exactNumber, isSameDecimal, parseExactJson } from './exact-numbers.ts';

type Decode = (row: SqlRow) => unknown;

const decoders = new WeakMap<Schema, Decode>();

/**
 * Decodes a row by its schema: converts names, booleans, decimals, JSON, bytes and nulls to the schema's
 * input form, then validates. Never rounds. The conversion is planned once per schema.
 */
export function decodeRow(schema: Schema, row: SqlRow): unknown {
	let decode = decoders.get(schema);
	if (decode === undefined) {
		decode = decoderOf(schema);
		decoders.set(schema, decode);
	}
	return decode(row);
}

function decoderOf(schema: Schema): Decode {
	const columns = columnsOf(jsonSchemaOf(schema));
	const { validate } = schema['~standard'];
	return (row) => {
		const value: Record<string, unknown> = {};
		for (const name in row) {
			const column = columns.get(name);
			if (column !== undefined && name !== column.property && Object.hasOwn(row, column.property)) {
				throw ambiguous(column);
			}
			if (column !== undefined) assign(value, column, row[name]);
			else if (columns.size === 0) value[name] = convert({ ...ANY, property: name }, row[name]);
		}
		const checked = validate(value);
		if (checked instanceof Promise) {
			checked.catch(() => {});
			throw invalidRow('the schema validates asynchronously');
		}
		if (checked.issues === undefined) return checked.value;
		const problems = checked.issues.slice(0, 3).map(({ path = [], message }) => {
			const keys = path.map((part) => String(typeof part === 'object' ? part.key : part));
			return `${keys.join('.') || '(all of it)'}: ${message}`;
		});
		throw invalidRow(`${problems.join('; ')} (columns: ${Object.keys(row).join(', ')})`);
	};
}

/** A column and its conversion. */
interface Column {
	readonly property: string;
	/** The JSON types that the property may have; empty if the schema does not say. */
	readonly types: ReadonlySet<unknown>;
	/** Whether to convert 0 and 1 to booleans. */
	readonly boolean: boolean;
	/** Whether the property takes only text, so that integers and JSON arrive as their text. */
	readonly text: boolean;
	/** Whether to parse text as JSON. */
	readonly json: boolean;
	/** Whether to convert bytes to base64. */
	readonly base64: boolean;
	/** Whether to omit the property if the column is null. */
	readonly optional: boolean;
}

/** A column of which the schema says nothing. */
const ANY: Omit<Column, 'property'> = {
	types: new Set(),
	boolean: false,
	text: false,
	json: false,
	base64: false,
	optional: false,
};

function assign(value: Record<string, unknown>, column: Column, given: unknown): void {
	const converted = convert(column, given);
	if (converted !== null || !column.optional) value[column.property] = converted;
}

function convert(column: Column, given: unknown): unknown {
	if (isTypedText(given)) return convertTyped(column, given);
	if (column.text && Number.isSafeInteger(given)) return String(given);
	if (column.json && typeof given === 'string') return parseJson(column, given);
	if (column.boolean && (given === 0 || given === 1)) return given === 1;
	if (column.base64 && given instanceof Uint8Array) return toBase64(given);
	return given;
}

function convertTyped(column: Column, { kind, text }: TypedText): unknown {
	if (kind === 'ambiguous') throw ambiguous(column);
	if (kind === 'json') {
		if (column.text && text !== 'null' && !text.startsWith('"')) return text;
		// SQLite lets a JSON column hold any text.
		return parsed(column, text, column.types.size === 0 || column.types.has('string'));
	}
	if (column.text) return text;
	const number = kind === 'average' ? Number(text) : exactNumber(text);
	if (number !== undefined) return convert(column, number);
	if (column.types.has('string')) return text;
	throw invalidRow(
		`${column.property} has more digits than a number holds. Read it as a string, or round it in the statement`,
	);
}

/** Parses a string that may be JSON. If the schema also allows a string, other text stays a string. */
function parseJson(column: Column, text: string): unknown {
	const { types } = column;
	if (!types.has('string')) return parsed(column, text, false);
	// Digits that no number holds are such other text.
	if (/^-?\d[\d.eE+-]*$/.test(text) && !isSameDecimal(text, String(Number(text)))) return text;
	const value = parsed(column, text, true);
	return types.has(typeOf(value)) ? value : text;
}

function parsed({ property }: Column, text: string, mayBeText: boolean): unknown {
	try {
		return parseExactJson(text);
	} catch (cause) {
		if (cause instanceof RangeError) {
			throw invalidRow(`${property} holds ${cause.message}. Read the column as a string`);
		}
		if (mayBeText) return text;
		throw invalidRow(`${property} holds no JSON`, cause);
	}
}

function ambiguous({ property }: Column): FlotillaError {
	return invalidRow(
		`several columns are named ${property}. Select one, or rename them with \`as\``,
	);
}

function toBase64(bytes: Uint8Array): string {
	return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

/** Returns the columns of a schema by both spellings: `created_at` and `createdAt`. */
function columnsOf(root: JsonSchema): ReadonlyMap<string, Column> {
	const shapes = alternatives(root, root);
	const properties = new Set(shapes.flatMap((shape) => Object.keys(propertiesOf(shape))));
	const columns = new Map<string, Column>();
	for (const property of properties) columns.set(property, columnOf(property, shapes, root));
	for (const property of properties) {
		const name = snakeCase(property);
		// A property with the exact name of the column takes precedence.
		if (!properties.has(name)) columns.set(name, columns.get(property) as Column);
	}
	return columns;
}

function columnOf(property: string, shapes: readonly JsonSchema[], root: JsonSchema): Column {
	const nodes = shapes
		.map((shape) => propertiesOf(shape)[property])
		.filter((node) => node !== undefined)
		.flatMap((node) => alternatives(node as JsonSchema, root));
	const types = new Set(nodes.flatMap(typesOf));
	const required = shapes.every((shape) =>
		((shape.required ?? []) as readonly string[]).includes(property),
	);
	return {
		property,
		types,
		boolean: types.has('boolean') && !types.has('number'),
		text: types.has('string') && [...types].every((type) => type === 'string' || type === 'null'),
		json: types.has('object') || types.has('array'),
		base64: nodes.some((node) => node.contentEncoding === 'base64'),
		optional: !required && !types.has('null'),
	};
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

function invalidRow(reason: string, cause?: unknown): FlotillaError {
	return new FlotillaError('FLOTILLA_ROW_INVALID', `A row does not match its schema: ${reason}.`, {
		cause,
	});
}
