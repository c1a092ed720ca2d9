import type { Limits } from '../limits.ts';
import type { WireSchema } from './schema.ts';
import { checkWhole } from './union-values.ts';
import { storedForm } from './wire-form.ts';

/**
 * Validates a value that a transaction stores, and turns it into JSON in wire form.
 *
 * @param limit The name of the limit on the characters of the JSON.
 * @returns The JSON and the output of the schema, or the reason why the value cannot be stored.
 */
export function storedJson<Limit extends keyof Limits>(
	schema: WireSchema,
	value: unknown,
	limits: Pick<Limits, Limit>,
	limit: Limit,
): { readonly json: string; readonly value: unknown } | { readonly problem: string } {
	const checked = checkWhole(schema, value);
	if (checked instanceof Promise) {
		checked.catch(() => {});
		return { problem: 'its schema validates asynchronously' };
	}
	if (checked.issues !== undefined) {
		const [first] = checked.issues;
		return { problem: `${first?.path || 'its data'}: ${first?.message}` };
	}
	const json = JSON.stringify(storedForm(schema, value, checked.value));
	if (json.length > limits[limit])
		return {
			problem: `its data has ${json.length} characters, more than ${limits[limit]} (limit '${limit}')`,
		};
	return { json, value: checked.value };
}
