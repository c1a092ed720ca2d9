import * as zod from 'zod/v4/core';
import { validationLimits } from '../contract/limits.ts';
import type { Schema } from '../contract/schema.ts';
import { leftAfter, type Validate } from '../contract/validator.ts';
import { innerSchemasOf, type ZodSchema } from '../contract/zod-schema.ts';

/** The validator of a schema that has seen many values; `undefined` if that is its own. */
export function busyValidatorOf(schema: Schema): Validate | undefined {
	const validate = withBoundedIssues(schema);
	return compileZod(schema, validate) ?? validate;
}

/** Each missing field is an issue of some hundred bytes, so those of a long list of empty objects would exhaust the memory. */
function withBoundedIssues(schema: Schema): Validate | undefined {
	const { validate } = schema['~standard'];
	if (!hasOriginalValidator(schema) || !isOfOurVersion(schema as zod.$ZodType)) return undefined;
	if (!mayBeLarge(schema)) return undefined;
	const parsed = ({ data, error }: zod.util.SafeParseResult<unknown>) =>
		error === undefined ? { value: data } : { issues: error.issues };
	const early = { abortEarly: true } as zod.ParseContext<zod.$ZodIssue>;
	return (value) => {
		if (leftAfter(value, validationLimits.valuesWithAllIssues) > 0) return validate(value);
		try {
			return parsed(zod.safeParse(schema as zod.$ZodType, value, early));
		} catch {
			// Like the schema's own validator, which learns in this way that it is asynchronous.
			return zod.safeParseAsync(schema as zod.$ZodType, value, early).then(parsed);
		}
	};
}

/** Whether it may validate any number of values. An unknown kind counts as one that may. */
function mayBeLarge(schema: Schema): boolean {
	const parts = new Set<unknown>([schema]);
	for (const part of parts) {
		const def = (part as Partial<zod.$ZodType>)._zod?.def;
		if (def === undefined || (!pureTypes.has(def.type) && def.type !== 'transform')) return true;
		if (def.type === 'array' || def.type === 'record' || def.type === 'tuple') return true;
		if ('catchall' in def && def.catchall !== undefined) return true;
		for (const inner of innerSchemasOf(part as ZodSchema)) parts.add(inner);
	}
	return false;
}

/**
 * Compiles a schema with zod's own compiler. The compiled parser only accepts: the schema itself gets each value that it
 * does not accept, and so reports all issues. Returns `undefined` if anybody could notice that second run, or a difference.
 */
export function compileZod(
	schema: Schema,
	validate: Validate = schema['~standard'].validate,
): Validate | undefined {
	if (zod.config().jitless || !hasOriginalValidator(schema)) return undefined;
	const parts = new Set<unknown>([schema]);
	for (const part of parts) {
		if (!isOfOurVersion(part as zod.$ZodType) || !isPure(part as zod.$ZodType)) return undefined;
		for (const inner of innerSchemasOf(part as ZodSchema)) parts.add(inner);
	}
	try {
		const parse = zod.compileFn(schema as zod.$ZodType);
		return (given) => {
			const value = parse(given);
			return value === zod.INVALID ? validate(given) : { value };
		};
	} catch {
		// It is recursive, or the process generates no code.
		return undefined;
	}
}

function hasOriginalValidator(schema: Schema): boolean {
	return originalOf(schema)?.['~standard'].validate === schema['~standard'].validate;
}

/** The schema of zod behind a wrapper, which may have a validator of its own. */
function originalOf(schema: Schema | null): Schema | undefined {
	if (schema === null) return undefined;
	return Object.hasOwn(schema, '_zod') ? schema : originalOf(Object.getPrototypeOf(schema));
}

/** The compiler has the rules of its own version, and those change: how the length of a string counts, for example. */
function isOfOurVersion({ _zod }: zod.$ZodType): boolean {
	return JSON.stringify(_zod?.version) === JSON.stringify(zod.version);
}

const pureTypes: ReadonlySet<string> = new Set([
	...[
		'string',
		'number',
		'boolean',
		'bigint',
		'date',
		'null',
		'undefined',
		'any',
		'unknown',
		'never',
	],
	...[
		'literal',
		'enum',
		'template_literal',
		'object',
		'array',
		'tuple',
		'record',
		'union',
		'intersection',
	],
	...['optional', 'nullable', 'nonoptional', 'readonly', 'default', 'prefault', 'pipe'],
]);

const pureChecks: ReadonlySet<string> = new Set([
	...['greater_than', 'less_than', 'multiple_of', 'number_format', 'bigint_format'],
	...['min_length', 'max_length', 'length_equals', 'string_format'],
]);

const pureOverwrites: ReadonlySet<unknown> = new Set(
	[zod._trim(), zod._toLowerCase(), zod._toUpperCase()].map(({ _zod }) => _zod.def.tx),
);

/** Whether a schema, apart from those in it, calls no function of its author. An unknown kind counts as one that does. */
function isPure({ _zod: { def } }: zod.$ZodType): boolean {
	if (!pureTypes.has(def.type) || 'transform' in def || hasPredicate(def)) return false;
	const getDefault = Object.getOwnPropertyDescriptor(def, 'defaultValue')?.get;
	if (getDefault !== undefined && zod.util.DEFAULT_FN in getDefault) return false;
	return (def.checks ?? []).every(({ _zod: { def: check } }) =>
		'tx' in check
			? pureOverwrites.has(check.tx)
			: pureChecks.has(check.check) && !hasPredicate(check),
	);
}

function hasPredicate(definition: object): boolean {
	return 'fn' in definition && !(zod.util.PATTERN_FN in (definition.fn as object));
}
