import type { JsonSchema } from 'flotilla/internal';
import { z } from 'zod';
import { checkedFormats, requestFormats } from './formats.ts';
import { boundsOf, expressionOf } from './keywords.ts';
import { matching, type SchemaNode, withChecks } from './schema-node.ts';

type Note = (reason: string) => void;

/** The bounds of a value. In OpenAPI 3.0, `exclusiveMinimum` is a flag on `minimum`. */
export function boundRules(type: string, raw: JsonSchema): SchemaNode {
	const given: Record<string, unknown> = { ...raw };
	if (raw.exclusiveMinimum === true)
		[given.exclusiveMinimum, given.minimum] = [raw.minimum, undefined];
	if (raw.exclusiveMaximum === true)
		[given.exclusiveMaximum, given.maximum] = [raw.maximum, undefined];
	if (type === 'integer' && raw.format === 'int32') {
		given.minimum ??= -(2 ** 31);
		given.maximum ??= 2 ** 31 - 1;
	}
	const keywords = (boundsOf.get(type) ?? []).filter((keyword) => Number.isFinite(given[keyword]));
	return Object.fromEntries(keywords.map((keyword) => [keyword, given[keyword]]));
}

/** The format and the pattern of a string in a document that zod did not make. */
export function stringRules({ format, pattern }: JsonSchema, note: Note): SchemaNode {
	const isReadable = typeof pattern === 'string' && expressionOf(pattern) !== undefined;
	const checked = checkedFormats.get(format);
	if (checked !== undefined && !isReadable) return { ...checked };
	const check = checked
		? matching('format', { type: 'string', ...checked })
		: requestFormats.get(format);
	if (typeof format === 'string' && format !== 'password' && check === undefined)
		note(`The format '${format}' is not checked`);
	return withChecks(isReadable ? { pattern } : {}, check ? [check] : []);
}

/** The constants of a schema that obey its other rules. The pattern and the format are checked in each request. */
export function constantRules(values: readonly unknown[], raw: JsonSchema, note: Note): SchemaNode {
	const others = 'const' in raw && Array.isArray(raw.enum) ? raw.enum : values;
	// If no constant has the type, the type is the mistake: `type: string` beside `enum: [1, 2]`.
	const isTyped = values.some((value) => value !== null && hasType(value, raw));
	const fits = (value: unknown): boolean =>
		// Many documents list `null` without saying so in `type`.
		value === null || ((!isTyped || hasType(value, raw)) && isInBounds(value, raw));
	const node = {
		enum: [...new Set(values)].filter((value) => others.includes(value) && fits(value)),
	};
	if (raw.pattern === undefined && raw.format === undefined) return node;
	const rules = node.enum.some((value) => typeof value === 'string') ? stringRules(raw, note) : {};
	const schemas = [{ type: 'string' }, { type: 'string', ...rules }, {}];
	return withChecks(
		node,
		Object.keys(rules).length > 0 ? [{ keyword: 'pattern', test: 'conditional', schemas }] : [],
	);
}

function hasType(value: unknown, raw: JsonSchema): boolean {
	const types = [raw.type ?? typeof value].flat();
	return types.includes(typeof value) || (types.includes('integer') && Number.isInteger(value));
}

function isInBounds(value: unknown, raw: JsonSchema): boolean {
	const size = typeof value === 'string' ? [...value].length : Number(value);
	const bounds = boundRules(Number.isInteger(value) ? 'integer' : typeof value, raw) as Readonly<
		Record<string, number>
	>;
	const { minimum = bounds.minLength ?? -Infinity, maximum = bounds.maxLength ?? Infinity } =
		bounds;
	const { exclusiveMinimum = -Infinity, exclusiveMaximum = Infinity, multipleOf } = bounds;
	const isInRange =
		size >= minimum && size <= maximum && size > exclusiveMinimum && size < exclusiveMaximum;
	return (
		isInRange &&
		(multipleOf === undefined || z.number().multipleOf(multipleOf).safeParse(value).success)
	);
}

/** Lists the constants of a schema that its parser may have changed, as YAML makes the number 1.1 of the version 1.10. */
export function checkConstants(raw: JsonSchema, note: Note): void {
	const values = [raw.const, raw.enum]
		.flat()
		.filter((value) => value !== undefined && value !== null);
	if (raw.type === 'string' && values.some((value) => typeof value !== 'string'))
		note('An enum of strings has a value of another type. Put it in quotes');
	if (
		[...values, raw.default].some(
			(value) => Number.isInteger(value) && !Number.isSafeInteger(value),
		)
	)
		note('A constant or a default beyond 53 bits may be rounded');
}
