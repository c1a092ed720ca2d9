import { wrappedScalars } from 'flotilla/internal';
import { zodFormats } from '../schemas/formats.ts';
import { expressionOf } from '../schemas/keywords.ts';
import type { SchemaNode } from '../schemas/schema-node.ts';
import { listSource, literal, memberSources } from './layout.ts';

const methodOfBound = {
	minimum: 'min',
	minLength: 'min',
	minItems: 'min',
	exclusiveMinimum: 'gt',
	maximum: 'max',
	maxLength: 'max',
	maxItems: 'max',
	exclusiveMaximum: 'lt',
	multipleOf: 'multipleOf',
};

const ofProtoScalars: Readonly<Record<string, string>> = {
	string: 'z.string()',
	bool: 'z.boolean()',
	int32: 'z.int32()',
	double: 'z.number()',
	...Object.fromEntries(
		[
			'uint32',
			'sint32',
			'fixed32',
			'sfixed32',
			'int64',
			'uint64',
			'sint64',
			'fixed64',
			'sfixed64',
			'float',
			'bytes',
		].map((name) => [name, `proto.${name}`]),
	),
};

/** The schemas of the scalar and well-known types of Protocol Buffers. */
export const protoTypeSources: ReadonlyMap<unknown, string> = new Map([
	...Object.entries(ofProtoScalars),
	...Object.entries(wrappedScalars).map(
		([name, scalar]) =>
			[`google.protobuf.${name}`, `proto.wrapper('${name}', ${ofProtoScalars[scalar]})`] as const,
	),
	['google.protobuf.Timestamp', 'proto.timestamp'],
	['google.protobuf.Duration', 'proto.duration'],
	['google.protobuf.Struct', 'proto.struct'],
	['google.protobuf.ListValue', 'proto.listValue'],
	['google.protobuf.NullValue', 'proto.nullValue'],
	['google.protobuf.Value', 'z.unknown()'],
]);

/** Method calls such as `.min(1).max(9)`. The range of safe integers goes without saying. */
export function boundsSource(node: SchemaNode): string {
	const isImplied = (bound: number): boolean =>
		node.type === 'integer' && Math.abs(bound) >= Number.MAX_SAFE_INTEGER;
	return Object.entries(methodOfBound)
		.map(([keyword, method]) => {
			const bound = node[keyword];
			return typeof bound === 'number' && !isImplied(bound) ? `.${method}(${bound})` : '';
		})
		.join('');
}

export function integerSource(node: SchemaNode): string {
	const { minimum, maximum, ...others } = node;
	if (maximum !== 2 ** 31 - 1 || !(Number(minimum) >= -(2 ** 31)))
		return `z.int()${boundsSource(node)}`;
	return `z.int32()${boundsSource(minimum === -(2 ** 31) ? others : { ...others, minimum })}`;
}

export function stringSource(node: SchemaNode): string {
	const { format, contentEncoding, allOf = [] } = node;
	const [first, ...others] = [node, ...allOf].flatMap(({ pattern }) =>
		typeof pattern === 'string' ? pattern : [],
	);
	const [known] =
		[...zodFormats].find(([, one]) => one.format === format && one.pattern === first) ?? [];
	const patterns = known === undefined && first !== undefined ? [first, ...others] : others;
	const checks =
		boundsSource(node) +
		patterns
			.flatMap((one) => expressionOf(one) ?? [])
			.map((one) => `.regex(${one})`)
			.join('');
	return known === undefined
		? `z.string()${checks}${metaSource({ format, contentEncoding })}`
		: known + checks;
}

export function constantsSource(values: readonly unknown[]): string {
	const others = values.filter((value) => value !== null);
	if (others.length === 0) return values.length === 0 ? 'z.never()' : 'z.null()';
	const name =
		others.length > 1 && others.every((value) => typeof value === 'string') ? 'enum' : 'literal';
	return `z.${name}(${literal(others.length === 1 ? others[0] : others)})${values.includes(null) ? '.nullable()' : ''}`;
}

export function metaSource(meta: object): string {
	const members = memberSources(meta);
	return members.length === 0 ? '' : `.meta(${listSource('{}', members)})`;
}
