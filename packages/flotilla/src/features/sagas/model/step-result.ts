import { type JsonSchema, jsonSchemaOf, type Schema } from '../../../contract/schema.ts';
import { withoutLoss } from '../../../contract/union-values.ts';
import { schemaVersionOf, type Upcastable, upcast } from '../../../contract/upcast.ts';
import type { Limits } from '../../../limits.ts';
import { incompatible } from './incompatibility.ts';
import type { Entry } from './journal.ts';
import { readValue, storedValue } from './stored-value.ts';

/** The type of the result of a step, or of the data of a signal. */
export interface ResultType extends Upcastable {
	/** `undefined` accepts any JSON. */
	readonly schema: Schema | undefined;
	/**
	 * Identifies the code of the step and of its saga. Without a schema, a result goes only to the code that has stored it,
	 * because nothing shows that other code expects the same shape.
	 */
	readonly codeDigest?: (() => number) | undefined;
}

export const anyResult: ResultType = { schema: undefined, upcasters: [] };

/**
 * Prepares a new result for the journal.
 *
 * @throws {TypeError} It is not JSON, is too long, or does not match its schema.
 */
export function storedResult(
	step: string,
	result: unknown,
	type: ResultType,
	limits: Limits,
): Pick<Entry, 'value' | 'schemaVersion' | 'codeDigest'> {
	let value: string;
	try {
		value = storedValue(result, limits);
	} catch (error) {
		const message = `The step '${step}' of a saga returned something that cannot be stored: ${(error as Error).message}.`;
		throw new TypeError(message, { cause: error });
	}
	const checked = type.schema && validatedWhole(type.schema, readValue(value));
	const schemaVersion = schemaVersionOf(type);
	if (checked === undefined)
		return { value, schemaVersion, codeDigest: value === '' ? undefined : type.codeDigest?.() };
	if ('value' in checked) return { value, schemaVersion };
	throw new TypeError(
		`The step '${step}' of a saga returned something that does not match its \`output\`: ${checked.problem}.`,
	);
}

/**
 * Upcasts and validates a stored result.
 *
 * @throws {FlotillaError} `FLOTILLA_SAGA_INCOMPATIBLE`
 */
export function readResult(
	{
		step,
		value,
		schemaVersion = 1,
		codeDigest,
	}: Pick<Entry, 'step' | 'value' | 'schemaVersion' | 'codeDigest'>,
	type: ResultType,
): unknown {
	const subject = `the stored result of its step '${step}'`;
	const current = upcast(type, readValue(value), schemaVersion);
	if ('problem' in current) {
		const isNewer = current.cause === 'newer';
		throw incompatible({ problem: `${subject} ${current.problem}`, step, isNewer });
	}
	const isUnchecked = type.schema === undefined && schemaVersion === schemaVersionOf(type);
	if (isUnchecked && codeDigest !== undefined && codeDigest !== type.codeDigest?.()) {
		const problem = `its code or the major version of a contract that it needs has changed, and ${subject} may have another shape: give that step an \`output\``;
		throw incompatible({ problem, step });
	}
	const checked = type.schema === undefined ? current : validated(type.schema, current.value);
	if ('value' in checked) return checked.value;
	throw incompatible({
		problem: `${subject} does not match its schema (${checked.problem})`,
		step,
	});
}

/** Like `validated`, for a new value: a field that a union would drop is a problem. */
export function validatedWhole(schema: Schema, value: unknown): ReturnType<typeof validated> {
	const checked = validated(schema, value);
	// The code of a saga makes its schemas anew for each attempt, so their JSON form is made only if a field is gone.
	if ('problem' in checked || !lacksField(checked.value, value)) return checked;
	const [lost] = withoutLoss({ json: jsonFormOf(schema) }, value, checked).issues ?? [];
	return lost === undefined ? checked : { problem: `${lost.path}: ${lost.message}` };
}

function lacksField(kept: unknown, given: unknown): boolean {
	if (typeof given !== 'object' || given === null || typeof kept !== 'object' || kept === null)
		return false;
	return Object.entries(given).some(
		([key, inner]) => !(key in kept) || lacksField(Reflect.get(kept, key), inner),
	);
}

/** Unlike a contract, a saga may use a schema that has none. */
function jsonFormOf(schema: Schema): JsonSchema {
	try {
		return jsonSchemaOf(schema);
	} catch {
		return {};
	}
}

/** @throws {TypeError} The schema validates asynchronously, which would change the order of outcomes. */
function validated(
	schema: Schema,
	value: unknown,
): { readonly value: unknown } | { readonly problem: string } {
	const result = schema['~standard'].validate(value);
	if (result instanceof Promise) {
		result.catch(() => {});
		throw new TypeError(
			'A schema in a saga has thrown, or validates asynchronously. Use a synchronous one.',
		);
	}
	if (result.issues === undefined) return { value: result.value };
	const [first] = result.issues;
	const path = first?.path?.map((part) => String(typeof part === 'object' ? part.key : part));
	return { problem: `${path?.join('.') || 'the value'}: ${first?.message}` };
}
