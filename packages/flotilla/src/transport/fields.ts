import { malformed, parseBody } from './frame.ts';

export type Fields = Readonly<Record<string, unknown>>;

/**
 * The fields of a JSON object. Each function below throws `FLOTILLA_FRAME_MALFORMED` when its field has
 * another type.
 */
export function fieldsOf(body: Uint8Array): Fields {
	const value = parseBody(body);
	if (!isObject(value)) throw malformed('it is not an object');
	return value;
}

export function isObject(value: unknown): value is Fields {
	return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function object(fields: Fields, name: string): Fields {
	const value = fields[name];
	if (!isObject(value)) throw malformed(`'${name}' is not an object`);
	return value;
}

export function text(fields: Fields, name: string): string {
	const value = fields[name];
	if (typeof value !== 'string') throw malformed(`'${name}' is not a string`);
	return value;
}

export function texts(fields: Fields, name: string): readonly string[] {
	const value = fields[name];
	const fine = Array.isArray(value) && value.every((one) => typeof one === 'string');
	if (!fine) throw malformed(`'${name}' is not a list of strings`);
	return value;
}

export function number(fields: Fields, name: string): number {
	const value = fields[name];
	if (typeof value !== 'number') throw malformed(`'${name}' is not a number`);
	return value;
}

/** A whole number, 0 or more. */
export function whole(fields: Fields, name: string): number {
	const value = number(fields, name);
	if (!Number.isSafeInteger(value) || value < 0) throw malformed(`'${name}' is not a whole number`);
	return value;
}

/** A whole number, 1 or more. */
export function positive(fields: Fields, name: string): number {
	const value = whole(fields, name);
	if (value === 0) throw malformed(`'${name}' is 0`);
	return value;
}

/** `undefined` when the field is absent. */
export function optional<T>(
	fields: Fields,
	name: string,
	read: (fields: Fields, name: string) => T,
): T | undefined {
	return fields[name] === undefined ? undefined : read(fields, name);
}
