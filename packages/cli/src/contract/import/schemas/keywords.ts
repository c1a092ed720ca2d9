import type { JsonSchema } from 'flotilla/internal';

const ofNumbers = ['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum', 'multipleOf'];

/** The keywords whose values are numbers, by the type to which they apply. */
export const boundsOf: ReadonlyMap<unknown, readonly string[]> = new Map([
	['string', ['minLength', 'maxLength']],
	['number', ofNumbers],
	['integer', ofNumbers],
	['array', ['minItems', 'maxItems']],
	['object', []],
	['boolean', []],
	['null', []],
]);

/** The keyword under which `merged` keeps the rules of an `allOf` that it cannot unite. */
export const ALSO = 'allOf rules';

const ANNOTATION =
	/^(?:x-.*|\$comment|\$defs|\$id|\$schema|default|deprecated|description|discriminator|examples?|externalDocs|id|nullable|readOnly|title|writeOnly|xml)$/;

/** The keywords of a schema that restrict its values. */
export function rulesOf(schema: JsonSchema): JsonSchema {
	return Object.fromEntries(
		Object.entries(schema).filter(([keyword]) => !ANNOTATION.test(keyword)),
	);
}

export function hasRules(schema: JsonSchema): boolean {
	return Object.keys(rulesOf(schema)).length > 0;
}

/** Whether `properties` has every field that an object declares, so that dropping the others loses nothing. */
export function listsAllFields(schema: JsonSchema): boolean {
	const elsewhere = ['if', 'dependencies', 'dependentRequired', 'dependentSchemas', ALSO];
	return schema.properties !== undefined && !elsewhere.some((keyword) => schema[keyword]);
}

/** The type that a schema without `type` is meant for. */
export function impliedType(schema: JsonSchema): string | undefined {
	const has = (keywords: readonly string[]): boolean =>
		keywords.some((keyword) => keyword in schema);
	if (
		has(['properties', 'additionalProperties', 'patternProperties', 'propertyNames']) ||
		Array.isArray(schema.required)
	)
		return 'object';
	if (has(['items', 'prefixItems', 'minItems', 'maxItems'])) return 'array';
	if (has(['pattern', 'minLength', 'maxLength'])) return 'string';
	return has(ofNumbers) ? 'number' : undefined;
}

/** A pattern as an expression; `undefined` if JavaScript cannot read it, or would read it in another way. */
export function expressionOf(pattern: string): RegExp | undefined {
	if (/(?<!\\)\\[AZzh]|\[:[a-z]+:\]/.test(pattern)) return undefined;
	// JSON Schema counts code points. But many patterns have needless escapes, which the flag forbids.
	for (const flags of /\\[pPu]\{/.test(pattern) ? ['u'] : ['u', '']) {
		try {
			return new RegExp(pattern, flags);
		} catch {}
	}
	return undefined;
}
