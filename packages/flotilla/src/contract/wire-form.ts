import { copyJson } from './json-value.ts';
import type { JsonSchema, WireSchema } from './schema.ts';
import { unescaped } from './schema.ts';
import { unknownFields } from './unknown-fields.ts';

/**
 * Prepares a result for a consumer that does not validate, such as a browser: JSON without fields that
 * the schema does not know.
 *
 * @param given The handler's result, in the schema's input form.
 * @param checked The output of the schema; equal to `given` where the schema transforms nothing.
 */
export function wireForm(schema: WireSchema, given: unknown, checked: unknown): unknown {
	return schema.transforms ? withoutUnknownFields(schema.json, given) : checked;
}

function withoutUnknownFields(json: JsonSchema, value: unknown): unknown {
	const copy = copyJson(value);
	for (const pointer of unknownFields(json, copy)) {
		const keys = pointer.slice(1).split('/').map(unescaped);
		const last = keys.pop() as string;
		const holder = keys.reduce<unknown>((node, key) => (node as JsonSchema)[key], copy);
		delete (holder as Record<string, unknown>)[last];
	}
	return copy;
}
