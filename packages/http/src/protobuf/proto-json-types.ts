// The types of a `.proto` file with the values of ProtoJSON, so that each value is exact and is JSON.
import { create, fromJson, toJson } from '@bufbuild/protobuf';
import { WireType } from '@bufbuild/protobuf/wire';
import { DurationSchema, TimestampSchema } from '@bufbuild/protobuf/wkt';
import { wrappedScalars } from 'flotilla/internal';
import {
	type FieldType,
	listValue,
	type MessageType,
	messageType,
	type ScalarType,
	struct,
} from './message-type.ts';
import { scalars, zeroOf } from './scalars.ts';

type Integer = 'int' | 'uint' | 'sint' | 'fixed' | 'sfixed';

function wireOf(name: string): WireType {
	if (name.includes('int')) return WireType.Varint;
	return name === 'float' || name.endsWith('32') ? WireType.Bit32 : WireType.Bit64;
}

/** NaN and the infinities become strings, which a schema may allow. */
function numeric(name: `${Integer}32` | 'float' | 'double'): ScalarType {
	return {
		name,
		zero: 0,
		wire: wireOf(name),
		read(reader) {
			const value = reader[name]();
			return Number.isFinite(value) ? value : String(value);
		},
		write: (writer, value) => writer[name](Number(value)),
		ofJson: (json) =>
			typeof json === 'string' && /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(json)
				? Number(json)
				: json,
	};
}

function decimal(name: `${Integer}64`): ScalarType {
	return {
		name,
		zero: '0',
		wire: wireOf(name),
		read: (reader) => String(reader[name]()),
		write: (writer, value) => writer[name](value as string),
		ofJson: (json) => (Number.isSafeInteger(json) ? String(json) : json),
	};
}

const base64: ScalarType = {
	name: 'bytes',
	zero: '',
	wire: WireType.LengthDelimited,
	read: (reader) => Buffer.from(reader.bytes()).toString('base64'),
	write: (writer, value) => writer.bytes(Buffer.from(value as string, 'base64')),
	// ProtoJSON also allows the alphabet for URLs, and no padding.
	ofJson: (json) =>
		typeof json === 'string' && /^[\w+/-]*={0,2}$/.test(json)
			? Buffer.from(json, 'base64').toString('base64')
			: json,
};

const nullValue: ScalarType = {
	name: 'google.protobuf.NullValue',
	values: { NULL_VALUE: 0 },
	zero: null,
	wire: WireType.Varint,
	read: (reader) => reader.int32() || null,
	write: (writer) => writer.int32(0),
	ofJson: (json) => json,
};

/** An enum whose values are its names. Unknown ones stay numbers, and of two aliases the first one counts. */
export function enumType(name: string, values: Readonly<Record<string, number>>): ScalarType {
	const names = new Map<unknown, string>(
		Object.entries(values)
			.map(([key, number]) => [number, key] as const)
			.toReversed(),
	);
	const named = (value: unknown): unknown => names.get(value) ?? value;
	return {
		name,
		values,
		zero: named(0),
		wire: WireType.Varint,
		read: (reader) => named(reader.int32()),
		write: (writer, value) => writer.int32(values[value as string] ?? (value as number)),
		ofJson: named,
	};
}

function timeType(schema: typeof TimestampSchema | typeof DurationSchema): MessageType {
	return {
		...messageType(schema.typeName, {
			1: ['seconds', decimal('int64')],
			2: ['nanos', numeric('int32')],
		}),
		json: {
			ofFields: ({ seconds = 0, nanos = 0 }) =>
				toJson(
					schema,
					create(schema, { seconds: BigInt(seconds as string), nanos: nanos as number }),
				),
			toFields: (json) => fromJson(schema, json as string),
		},
	};
}

/** A message whose value is that of its only field. */
function transparent(type: MessageType, name: string, zero?: unknown): MessageType {
	return {
		...type,
		json: { ofFields: (fields) => fields[name] ?? zero, toFields: (json) => ({ [name]: json }) },
	};
}

const integers: readonly Integer[] = ['int', 'uint', 'sint', 'fixed', 'sfixed'];
const scalarTypes: readonly ScalarType[] = [
	...integers.flatMap((name) => [numeric(`${name}32`), decimal(`${name}64`)]),
	numeric('float'),
	numeric('double'),
	base64,
	nullValue,
	{ ...scalars.string, name: 'string', zero: '' },
	{ ...scalars.bool, name: 'bool', zero: false },
];

const wrapperTypes = Object.entries(wrappedScalars).map(([name, scalar]) => {
	const type = scalarTypes.find((one) => one.name === scalar) as ScalarType;
	return transparent(
		messageType(`google.protobuf.${name}`, { 1: ['value', type] }),
		'value',
		zeroOf(type),
	);
});

/** The scalar and well-known types, by their names in a `.proto` file. */
export const protoJsonTypes: ReadonlyMap<string, FieldType> = new Map(
	[
		...scalarTypes,
		...wrapperTypes,
		timeType(TimestampSchema),
		timeType(DurationSchema),
		transparent(struct, 'fields'),
		transparent(listValue, 'values'),
	].map((type) => [type.name, type]),
);
