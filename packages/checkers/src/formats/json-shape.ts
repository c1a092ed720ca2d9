import { isObject } from './json-items.ts';

/** Checks a value from a file. Returns the problem, such as `is missing`, or undefined. */
export type Shape = (value: unknown) => string | undefined;

/** How much of an invalid value an error message shows. */
const SHOWN_LENGTH = 60;

/** Formats the beginning of a value for an error message. */
export function show(value: unknown): string {
	const text = JSON.stringify(value) ?? 'missing';
	return text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH)}…` : text;
}

function shape(what: string, isGood: (value: unknown) => boolean): Shape {
	return (value) => (isGood(value) ? undefined : `is ${show(value)}: ${what} was expected`);
}

export const isText: Shape = shape('a string', (value) => typeof value === 'string');
export const isNumber: Shape = shape('a number', (value) => typeof value === 'number');
export const isBoolean: Shape = shape('true or false', (value) => typeof value === 'boolean');

export const isValue: Shape = shape(
	'a string, a number, true, false or null',
	(value) => value === null || ['string', 'number', 'boolean'].includes(typeof value),
);

/** The output of an operation that returns nothing. It may be missing. */
export const isNothing: Shape = shape('nothing', (value) => value === undefined || value === null);

export function either(...shapes: readonly Shape[]): Shape {
	return (value) => {
		const problems = shapes.map((one) => one(value));
		return problems.includes(undefined) ? undefined : problems.join(', or ');
	};
}

export function optional(one: Shape): Shape {
	return (value) => (value === undefined ? undefined : one(value));
}

export function listOf(item: Shape): Shape {
	return (value) => {
		if (!Array.isArray(value)) return `is ${show(value)}: a list was expected`;
		for (const [index, one] of value.entries()) {
			const problem = item(one);
			if (problem !== undefined) return `[${index}]${spaced(problem)}`;
		}
		return undefined;
	};
}

/** Adds a space unless the problem begins with a path: `.value[0] is missing`. */
export const spaced = (problem: string): string =>
	/^[.[]/.test(problem) ? problem : ` ${problem}`;

/** Accepts an object with exactly these fields. */
export function fields(expected: Readonly<Record<string, Shape>>): Shape {
	return (value) => {
		if (!isObject(value)) return `is ${show(value)}: an object was expected`;
		for (const name of Object.keys(value)) {
			if (!Object.hasOwn(expected, name)) return `has a field ${name} that nothing reads`;
		}
		for (const [name, one] of Object.entries(expected)) {
			const problem = one(value[name]);
			if (problem !== undefined) return `.${name}${spaced(problem)}`;
		}
		return undefined;
	};
}

/** Accepts an object whose `kind` determines its other fields. */
export function kinds(expected: Readonly<Record<string, Readonly<Record<string, Shape>>>>): Shape {
	return (value) => {
		const kind = (value as { kind?: unknown } | null)?.kind;
		if (typeof kind !== 'string' || !Object.hasOwn(expected, kind)) {
			return `.kind is ${show(kind)}: one of ${Object.keys(expected).join(', ')} was expected`;
		}
		return fields({ kind: isText, ...expected[kind] })(value);
	};
}

/** Accepts one of these strings. */
export function oneOf(...names: readonly string[]): Shape {
	return (value) =>
		names.includes(value as string)
			? undefined
			: `is ${show(value)}: one of ${names.join(', ')} was expected`;
}

/** Accepts an object with any keys whose values have this shape. */
export function recordOf(one: Shape): Shape {
	return (value) => {
		const names = isObject(value) ? Object.keys(value) : [];
		return fields(Object.fromEntries(names.map((name) => [name, one])))(value);
	};
}
