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
