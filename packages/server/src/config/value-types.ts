// The building blocks of the schema. This file imports no other package, because `--help` reads the schema.

import { resolve } from 'node:path';

/** The one declaration of a configuration key. */
export interface Option {
	readonly type: ValueType;
	/** Markdown, for the doc comment and the reference. `--help` shows the first sentence. */
	readonly description: string;
	readonly default?: string | number | boolean;
	readonly variable?: `FLOTILLA_${string}`;
	/** As `--help` shows it: `--port <PORT>`, or `APP` for an argument. */
	readonly flag?: string;
	/** Whether a running gateway applies a change in the file. */
	readonly isReloadable?: true;
}

export type Options = Readonly<Record<string, Option>>;

export interface ValueType {
	/** The type in the generated `Config`. */
	readonly typescript: string;
	/** The valid values, for errors and the reference: `an integer from 0 to 65535`. */
	readonly expected: string;
	readonly accepts: (value: unknown) => boolean;
	/** Converts the string of a variable or flag. A string that does not fit is returned, and then rejected. */
	readonly parse?: (text: string) => unknown;
	/** The valid strings, for shell completion. */
	readonly choices?: readonly string[];
	/** Returns the type of the value under a key or index; `undefined` if the key is unknown. */
	readonly typeAt?: (key: string) => ValueType | undefined;
	/** The keys of an object, for suggestions. */
	readonly keys?: readonly string[];
	/** The keys that an object must have. */
	readonly required?: readonly string[];
	/** The options of a group. Each can come from a different source. */
	readonly options?: Options;
	/** Makes a path absolute. */
	readonly resolve?: (value: string, directory: string) => string;
	/** Whether its objects are clients or registries, which cannot be compared. */
	readonly isOpaque?: true;
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function string(expected = 'a string', matches = (_: string) => true): ValueType {
	return {
		typescript: 'string',
		expected,
		accepts: (value) => typeof value === 'string' && value !== '' && matches(value),
	};
}

/** A path. In a file it is relative to the file, elsewhere to the working directory. */
export function path(expected: string): ValueType {
	return { ...string(expected), resolve: (value, directory) => resolve(directory, value) };
}

export function number(expected: string, matches: (value: number) => boolean): ValueType {
	return {
		typescript: 'number',
		expected,
		accepts: (value) => typeof value === 'number' && matches(value),
		parse: (text) => (/^(?:[+-]?\d*\.?\d+(?:e\d+)?|Infinity)$/.test(text) ? Number(text) : text),
	};
}

export function integer(min: number, max: number): ValueType {
	return number(
		`an integer from ${min} to ${max}`,
		(value) => (Number.isSafeInteger(value) || value === Infinity) && value >= min && value <= max,
	);
}

export function oneOf(...values: readonly (string | boolean)[]): ValueType {
	const literals = values.map((value) => (typeof value === 'string' ? `'${value}'` : `${value}`));
	return {
		typescript: literals.join(' | '),
		expected: literals.join(', ').replace(/, (?=[^,]+$)/, ' or '),
		accepts: (given) => values.some((value) => value === given),
		choices: values.map(String),
		parse: (text) => values.find((value) => `${value}` === text) ?? text,
	};
}

export const boolean: ValueType = { ...oneOf(true, false), typescript: 'boolean' };

export function callback(typescript: string, expected: string): ValueType {
	return { typescript, expected, accepts: (value) => typeof value === 'function' };
}

/** An object that a function of some package has created, recognized by one of its members. */
export function instance(typescript: string, expected: string, ...members: string[]): ValueType {
	return {
		typescript,
		expected,
		accepts: (value) => isObject(value) && members.some((member) => member in value),
		isOpaque: true,
	};
}

/** An array. A variable or flag separates its items by commas. */
export function list(item: ValueType, expected: string): ValueType {
	return {
		typescript: `readonly ${item.typescript}[]`,
		expected,
		accepts: Array.isArray,
		parse: (text) => text.split(',').map((one) => one.trim()),
		typeAt: () => item,
	};
}

/** An object with arbitrary keys. */
export function record(item: ValueType, expected: string): ValueType {
	return {
		typescript: `Readonly<Record<string, ${item.typescript}>>`,
		expected,
		accepts: isObject,
		typeAt: () => item,
	};
}

/** An object with known keys, which one source sets as a whole. */
export function object(
	typescript: string,
	fields: Readonly<Record<string, ValueType>>,
	required: readonly string[] = [],
): ValueType {
	const keys = Object.keys(fields);
	return {
		typescript,
		expected: `{ ${keys.join(', ')} }`,
		accepts: isObject,
		typeAt: (key) => (Object.hasOwn(fields, key) ? fields[key] : undefined),
		keys,
		required,
	};
}

/** An object of documented options. `typescript` names the interface that is generated for it. */
export function group(typescript: string, options: Options, required?: string[]): ValueType {
	const fields = Object.entries(options).map(([key, { type }]) => [key, type]);
	return { ...object(typescript, Object.fromEntries(fields), required), options };
}

/** Any of several types. At most one of them may have keys. */
export function either(...types: readonly ValueType[]): ValueType {
	const accepts = (value: unknown): boolean => types.some((type) => type.accepts(value));
	const { choices: _, ...members }: ValueType = Object.assign({}, ...types);
	return {
		...members,
		typescript: types.map(({ typescript }) => typescript).join(' | '),
		expected: types.map(({ expected }) => expected).join(', or '),
		accepts,
		parse: (text) => types.map(({ parse }) => (parse ? parse(text) : text)).find(accepts) ?? text,
	};
}

/** Lists the options that are set as a whole, by their path: `port`, `transport.listen`. */
export function leavesOf(options: Options, prefix = ''): ReadonlyMap<string, Option> {
	return new Map(
		Object.entries(options).flatMap(([key, option]) =>
			option.type.options === undefined
				? [[`${prefix}${key}`, option]]
				: [...leavesOf(option.type.options, `${prefix}${key}.`)],
		),
	);
}
