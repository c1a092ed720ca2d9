import { copyJson } from './json-value.ts';
import type { JsonSchema, WireSchema } from './schema.ts';
import { checkNow, unescaped } from './schema.ts';
import { foreignFields } from './union-values.ts';
import { unknownFields } from './unknown-fields.ts';
import { lacksConversions } from './zod-schema.ts';

const converting = new WeakMap<WireSchema, boolean>();

/**
 * Prepares a result for a consumer that does not validate, such as a browser: JSON without fields that
 * the schema does not know.
 *
 * @param given The handler's result, in the schema's input form.
 * @param checked The output of the schema; equal to `given` where the schema transforms nothing.
 */
export function wireForm(schema: WireSchema, given: unknown, checked: unknown): unknown {
	const differs = schema.transforms || (mayConvert(schema) && !isFixedPoint(schema, checked));
	return differs ? withoutUnknownFields(schema.json, given) : checked;
}

/** Like `wireForm`, with the defaults. One may be a time or a random id, and each reader of a stored value must get the same. */
export function storedForm(schema: WireSchema, given: unknown, checked: unknown): unknown {
	return schema.transforms && isFixedPoint(schema, checked)
		? checked
		: wireForm(schema, given, checked);
}

/** Whether a schema may change a value although both forms have one type: euros to cents, for example. */
function mayConvert(schema: WireSchema): boolean {
	let known = converting.get(schema);
	if (known === undefined) {
		known = !lacksConversions(schema.schema);
		converting.set(schema, known);
	}
	return known;
}

/** Whether a schema returns one of its outputs unchanged. Only then may a message carry it, because its consumer checks it again. */
export function isFixedPoint(schema: WireSchema, checked: unknown): boolean {
	try {
		const again = checkNow(schema, checked);
		return again.issues === undefined && JSON.stringify(again.value) === JSON.stringify(checked);
	} catch {
		// A conversion need not expect its own results.
		return false;
	}
}

function withoutUnknownFields(json: JsonSchema, value: unknown): unknown {
	const copy = copyJson(value);
	deleteFields(copy, unknownFields(json, copy));
	deleteFields(copy, foreignFields(json, copy));
	return copy;
}

function deleteFields(copy: unknown, pointers: readonly string[]): void {
	for (const pointer of pointers) {
		const keys = pointer.slice(1).split('/').map(unescaped);
		const last = keys.pop() as string;
		const holder = keys.reduce<unknown>((node, key) => (node as JsonSchema)[key], copy);
		delete (holder as Record<string, unknown>)[last];
	}
}
