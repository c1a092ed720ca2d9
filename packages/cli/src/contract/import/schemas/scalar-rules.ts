import type { JsonSchema } from 'flotilla/gateway';
import { checkedFormats } from './formats.ts';
import { boundsOf, expressionOf } from './keywords.ts';
import type { SchemaNode } from './schema-node.ts';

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
	if (pattern !== undefined && !isReadable)
		note('The pattern is not checked, because JavaScript cannot read it');
	const checked = isReadable ? undefined : checkedFormats.get(format);
	if (typeof format === 'string' && format !== 'password' && checked === undefined)
		note(`The format '${format}' is not checked`);
	return isReadable ? { pattern } : { ...checked };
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
