// The functions that a module gets for the rules that zod lacks. Like JSON Schema, each lets values of other types pass.
import type { Check, SchemaNode } from '../schemas/schema-node.ts';
import { literal } from './layout.ts';

const functions: Readonly<Record<Check['test'] | 'withoutFields' | 'canonical', string>> = {
	matchCount: `function matchCount(least: number, most: number, ...schemas: z.ZodType[]) {
	return (value: unknown): boolean => {
		const { length } = schemas.filter((schema) => schema.safeParse(value).success);
		return length >= least && length <= most;
	};
}`,
	conditional: `function conditional(condition: z.ZodType, then: z.ZodType, otherwise: z.ZodType) {
	return (value: unknown): boolean =>
		(condition.safeParse(value).success ? then : otherwise).safeParse(value).success;
}`,
	uniqueItems: `function uniqueItems() {
	return (value: unknown): boolean =>
		!Array.isArray(value) || new Set(value.map((item) => canonical(item))).size === value.length;
}`,
	itemCount: `function itemCount(least: number, most: number, schema: z.ZodType) {
	return (value: unknown): boolean => {
		if (!Array.isArray(value)) return true;
		const { length } = value.filter((item) => schema.safeParse(item).success);
		return length >= least && length <= most;
	};
}`,
	fieldCount: `function fieldCount(least: number, most: number) {
	return (value: unknown): boolean => {
		if (typeof value !== 'object' || value === null || Array.isArray(value)) return true;
		const { length } = Object.keys(value);
		return length >= least && length <= most;
	};
}`,
	fieldsMatch: `function fieldsMatch(names: z.ZodType, schema: z.ZodType) {
	return (value: unknown): boolean => {
		if (typeof value !== 'object' || value === null || Array.isArray(value)) return true;
		return Object.entries(value).every(
			([name, field]) => !names.safeParse(name).success || schema.safeParse(field).success,
		);
	};
}`,
	equalsOneOf: `function equalsOneOf(values: unknown[]) {
	return (value: unknown): boolean => values.some((one) => canonical(one) === canonical(value));
}`,
	absoluteUri: `function absoluteUri() {
	return (value: unknown): boolean => typeof value !== 'string' || /^[a-z][a-z\\d+.-]*:\\S*$/i.test(value);
}`,
	separated: `function separated(separator: string, schema: z.ZodType) {
	return (value: unknown): boolean => {
		const texts = value === '' ? [] : String(value).split(separator);
		const scalar = /^(?:true|false|-?(?:0|[1-9]\\d*)(?:\\.\\d+)?)$/;
		const scalars = texts.map((text): unknown => (scalar.test(text) ? JSON.parse(text) : text));
		return schema.safeParse(texts).success || schema.safeParse(scalars).success;
	};
}`,
	jsonText: `function jsonText(schema: z.ZodType) {
	return (value: unknown): boolean => {
		try {
			return schema.safeParse(JSON.parse(String(value))).success;
		} catch {
			return false;
		}
	};
}`,
	withoutFields: `function withoutFields(names: string[], test: (value: unknown) => boolean) {
	return (value: object): boolean =>
		test(Object.fromEntries(Object.entries(value).filter(([name]) => !names.includes(name))));
}`,
	canonical: `function canonical(value: unknown): string {
	return JSON.stringify(value, (_, part: unknown) =>
		typeof part !== 'object' || part === null || Array.isArray(part)
			? part
			: Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))),
	);
}`,
};

/** The calls of `refine` for the checks of a schema. */
export function checksSource(
	{ checks = [] }: SchemaNode,
	sourceOf: (schema: SchemaNode) => string,
): string {
	return checks
		.map(({ keyword, test, data = [], schemas = [], without }) => {
			const call = `${test}(${[...data.map(literal), ...schemas.map(sourceOf)].join(', ')})`;
			const whole = without === undefined ? call : `withoutFields(${literal(without)}, ${call})`;
			return `.refine(${whole}, ${literal(`Breaks the rule \`${keyword}\``)})`;
		})
		.join('');
}

/** The declarations of the functions that the checks of some schemas call. */
export function checkFunctions(nodes: Iterable<SchemaNode>): readonly string[] {
	const names = new Set<keyof typeof functions>();
	for (const { test, without } of [...nodes].flatMap(({ checks = [] }) => checks)) {
		names.add(test);
		if (without !== undefined) names.add('withoutFields');
		if (functions[test].includes('canonical(')) names.add('canonical');
	}
	return [...names].map((name) => functions[name]);
}
