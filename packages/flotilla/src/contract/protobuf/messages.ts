import { z } from 'zod';
import { throwInvalidContract } from '../invalid-contract.ts';
import { protobufAnnotationsOf } from './annotations.ts';
import { decimal } from './scalars.ts';

const NUMBER_MAX = 2 ** 29 - 1;

/** The parts of the declaration of a field beyond its number and its type. */
export interface FieldOptions {
	/** Its name in the `.proto` file. Default: its key in snake case. */
	readonly name?: string;
	/** The `oneof` to which it belongs. At most one field of that may be set, so each must be optional. */
	readonly oneof?: string;
}

/**
 * Gives a field its number. An absent field is `undefined` if its schema is optional, has its default if there is one, and
 * otherwise has the zero of its type.
 *
 * @param number 1 to 536_870_911.
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`
 */
export function field<S extends z.ZodType>(
	number: number,
	schema: S,
	options: FieldOptions = {},
): S {
	if (!Number.isInteger(number) || number < 1 || number > NUMBER_MAX) {
		throwInvalidContract(`A field has the number ${number}, but numbers are 1 to ${NUMBER_MAX}.`);
	}
	return schema.meta({ 'x-protobuf-field': { number, ...options } });
}

/**
 * An object whose fields are results of `field`.
 *
 * @param name With its package: `library.v1.Book`.
 */
export function message<Shape extends Readonly<Record<string, z.ZodType>>>(
	name: string,
	shape: Shape,
): z.ZodObject<Shape> {
	const oneofs = Map.groupBy(
		Object.keys(shape),
		(key) => protobufAnnotationsOf(shape[key]?.meta())['x-protobuf-field']?.oneof,
	);
	oneofs.delete(undefined);
	let schema: z.ZodObject = z.object(shape);
	for (const [oneof, keys] of oneofs) {
		schema = schema.refine(
			(value) => keys.filter((key) => value[key] !== undefined).length <= 1,
			`At most one field of the oneof '${oneof}' may be set: ${keys.join(', ')}`,
		);
	}
	return schema.meta({ id: name, 'x-protobuf-message': name }) as z.ZodObject<Shape>;
}

/**
 * An enum, whose values are its names. A value that only a newer sender knows arrives as its number.
 *
 * @param name With its package: `library.v1.Genre`.
 */
export function enumeration<const Name extends string>(
	name: string,
	values: Readonly<Record<Name, number>>,
): z.ZodType<Name | number, Name | number> {
	const names = Object.keys(values) as Name[];
	const schema = z.union([z.enum(names), z.int32()], `Expected one of ${names.join(', ')}`);
	return schema.meta({ id: name, 'x-protobuf-enum': { name, values } }) as never;
}

/** A map with integer or boolean keys, which an object has as strings. For string keys, use `z.record`. */
export function map<Value extends z.ZodType>(
	key: 'bool' | `${'int' | 'uint' | 'sint' | 'fixed' | 'sfixed'}${32 | 64}`,
	value: Value,
): z.ZodRecord<z.ZodString, Value> {
	const keys = key === 'bool' ? z.string().regex(/^(?:true|false)$/) : decimal(key);
	return z.record(keys, value).meta({ 'x-protobuf-key': key });
}
