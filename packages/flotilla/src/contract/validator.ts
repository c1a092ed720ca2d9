import type { StandardSchemaV1 } from '@standard-schema/spec';
import { valuesBeforeCompiling } from './limits.ts';

export type Validate = StandardSchemaV1['~standard']['validate'];

/** Returns a faster function that nobody can tell from the schema's own; `undefined` if there is none. */
export type SchemaCompiler = (schema: StandardSchemaV1) => Validate | undefined;

let compiler: SchemaCompiler | undefined;

/** A compiler is as large as its library, so only a process that runs services sets one, and no page. */
export function setSchemaCompiler(given: SchemaCompiler): void {
	compiler = given;
}

/** Returns the validator of a schema. It compiles the schema once that has seen enough values to repay the effort. */
export function validatorOf(schema: StandardSchemaV1): Validate {
	let { validate } = schema['~standard'];
	let left: number = valuesBeforeCompiling;
	return (value) => {
		if (left > 0 && compiler !== undefined) {
			left = leftAfter(value, left);
			if (left <= 0) validate = compiler(schema) ?? validate;
		}
		return validate(value);
	};
}

/** Counts down by one for a value and for each value in it. Stops at 0. */
export function leftAfter(value: unknown, before: number): number {
	let left = before - 1;
	if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return left;
	for (const inner of Array.isArray(value) ? value : Object.values(value)) {
		if (left <= 0) break;
		left = typeof inner === 'object' ? leftAfter(inner, left) : left - 1;
	}
	return left;
}
