import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec';
import { copyJson, isExactJson, issuePath, NotJson } from './json-value.ts';
import { validatorOf } from './validator.ts';
import { copiesObjects } from './zod-schema.ts';

/**
 * Any Standard Schema (zod, valibot, ArkType, ...). Producers give, and the wire carries, the schema's
 * input form, which must be JSON; consumers get its output form.
 */
export type Schema<Input = unknown, Output = Input> = StandardSchemaV1<Input, Output>;

/** The form that producers give and the wire carries. */
export type InputOf<S extends Schema> = NonNullable<S['~standard']['types']>['input'];

/** The form that consumers get. */
export type OutputOf<S extends Schema> = NonNullable<S['~standard']['types']>['output'];

/** JSON Schema, draft 2020-12. */
export type JsonSchema = { readonly [keyword: string]: unknown };

/** A problem with a value and its place, a JSON Pointer (RFC 6901); `''` is the whole value. */
export interface Issue {
	readonly path: string;
	readonly message: string;
}

export type Checked =
	{ readonly value: unknown; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

/** A schema compiled for the wire. */
export interface WireSchema {
	readonly schema: Schema;
	/** The JSON Schema of its input form. */
	readonly json: JsonSchema;
	/** Whether the output form differs from the input form, as with codecs and defaults. */
	readonly transforms: boolean;
	/**
	 * Validates and copies a value. The result shares no object with the argument, whatever the
	 * validator does.
	 */
	check(value: unknown): Checked | Promise<Checked>;
}

/**
 * Compiles a schema for the wire.
 *
 * @throws {TypeError} It is not a Standard Schema, or has no JSON form; the message says what to do.
 */
export function wireSchema(schema: Schema): WireSchema {
	const json = jsonSchemaOf(schema);
	const { vendor } = schema['~standard'];
	const validate = validatorOf(schema);
	const text = JSON.stringify(json);
	// In place of an absent field such as `valueOf`, a validator would find the member that objects inherit.
	const isBare = RegExp(`"(${Object.getOwnPropertyNames(Object.prototype).join('|')})":`).test(
		text,
	);
	let copies: boolean | undefined;
	const check = (value: unknown): Checked | Promise<Checked> => {
		let input = value;
		// Validators of other libraries may return their argument.
		copies ??= !isBare && vendor === 'zod' && copiesObjects(schema);
		// Convert as the wire would, so that the schema always sees the same value.
		if (value !== undefined && !(copies && isExactJson(value))) {
			input = copyJson(value, 0, isBare);
			if (input instanceof NotJson) {
				return { issues: [{ path: input.path, message: input.reason }] };
			}
		}
		const result = validate(input);
		return result instanceof Promise ? result.then(toChecked) : toChecked(result);
	};
	// The output form costs as much as all the rest, and few schemas are asked for it. But it calls the
	// functions of defaults, which may draw randomness: they must not run within a later call.
	let known = text.includes('"default":') ? transforms(schema, json) : undefined;
	return {
		schema,
		json,
		check,
		get transforms() {
			known ??= transforms(schema, json);
			return known;
		},
	};
}

/** The JSON Schema of the values that a producer may give. */
export function jsonSchemaOf(schema: Schema, libraryOptions?: Record<string, unknown>): JsonSchema {
	const standard = (schema as Partial<Schema>)?.['~standard'] as
		| (StandardSchemaV1.Props & Partial<StandardJSONSchemaV1.Props>)
		| undefined;
	if (standard === undefined) throw new TypeError('it is not a Standard Schema');
	if (standard.jsonSchema === undefined) {
		throw new TypeError(
			`its library (${standard.vendor}) provides no JSON Schema; use the library's Standard JSON Schema adapter`,
		);
	}
	const { $schema: _, ...json } = standard.jsonSchema.input({
		target: 'draft-2020-12',
		libraryOptions,
	});
	return json;
}

function transforms(schema: Schema, json: JsonSchema): boolean {
	const { jsonSchema } = schema['~standard'] as StandardSchemaV1.Props & StandardJSONSchemaV1.Props;
	try {
		const { $schema: _, ...output } = jsonSchema.output({ target: 'draft-2020-12' });
		// The output form is closed where the input form allows further fields, which are dropped.
		const text = (form: JsonSchema): string =>
			JSON.stringify(form, (key, value) =>
				key === 'additionalProperties' && value === false ? undefined : value,
			);
		return text(output) !== text(json);
	} catch {
		// The schema turns JSON into something that is not JSON, such as a Date.
		return true;
	}
}

/** Checks a value where nothing may be awaited: a schema that validates asynchronously rejects it. */
export function checkNow(schema: WireSchema, value: unknown): Checked {
	const checked = schema.check(value);
	if (!(checked instanceof Promise)) return checked;
	// The result comes too late, even if it is a rejection.
	checked.catch(() => {});
	return { issues: [{ path: '', message: 'its schema validates asynchronously' }] };
}

function toChecked(result: StandardSchemaV1.Result<unknown>): Checked {
	if (result.issues === undefined) return result;
	return {
		issues: result.issues.map(({ message, path }) => ({
			path: (path ?? [])
				.map((segment) => (typeof segment === 'object' ? segment.key : segment))
				.reduce(issuePath, ''),
			message,
		})),
	};
}

/** The target of a local `$ref` of a JSON Schema; `{}`, which allows all, when it leads nowhere. */
export function resolveReference(reference: string, root: JsonSchema): unknown {
	let node: unknown = root;
	for (const part of reference.replace(/^#\/?/, '').split('/')) {
		if (part === '') continue;
		const holder = (node ?? {}) as JsonSchema;
		// zod does not encode names: `%` stays, where a URI has `%25`.
		const key = unescaped(part);
		node = Object.hasOwn(holder, key) ? holder[key] : holder[unescaped(percentDecoded(part))];
	}
	return node ?? {};
}

/** Decodes a segment of a JSON Pointer. */
export function unescaped(segment: string): string {
	return segment.replaceAll('~1', '/').replaceAll('~0', '~');
}

function percentDecoded(text: string): string {
	try {
		return decodeURIComponent(text);
	} catch {
		return text;
	}
}
