import { type BinaryReader, type BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { FieldType, ScalarValues } from './message-type.ts';

export interface Scalar<Value> {
	readonly wire: WireType;
	read(reader: BinaryReader, isStrict: boolean): Value;
	write(writer: BinaryWriter, value: Value): void;
	/** Converts the JSON form. Returns `undefined` for a value of another type. */
	ofJson(json: unknown): Value | undefined;
}

/** JSON has 64-bit integers, NaN and the infinities as strings. */
function numberOf(json: unknown): number | undefined {
	if (typeof json === 'number') return json;
	const isNumber = typeof json === 'string' && (json === 'NaN' || !Number.isNaN(Number(json)));
	return isNumber ? Number(json) : undefined;
}

const integer: Scalar<number> = {
	wire: WireType.Varint,
	read: (reader) => Number(reader.int64()),
	write: (writer, value) => writer.int64(value),
	ofJson: numberOf,
};

const table: { readonly [Name in keyof ScalarValues]: Scalar<ScalarValues[Name]> } = {
	string: {
		wire: WireType.LengthDelimited,
		read: (reader, isStrict) => reader.string(isStrict),
		write: (writer, value) => writer.string(value),
		ofJson: (json) => (typeof json === 'string' ? json : undefined),
	},
	bytes: {
		wire: WireType.LengthDelimited,
		read: (reader) => reader.bytes(),
		write: (writer, value) => writer.bytes(value),
		ofJson: (json) => (typeof json === 'string' ? Buffer.from(json, 'base64') : undefined),
	},
	hex: {
		wire: WireType.LengthDelimited,
		read: (reader) => Buffer.from(reader.bytes()).toString('hex'),
		write: (writer, value) => writer.bytes(Buffer.from(value, 'hex')),
		ofJson: (json) =>
			typeof json === 'string' && /^[\da-f]*$/i.test(json) ? json.toLowerCase() : undefined,
	},
	bool: {
		wire: WireType.Varint,
		read: (reader) => reader.bool(),
		write: (writer, value) => writer.bool(value),
		ofJson: (json) => (typeof json === 'boolean' ? json : undefined),
	},
	int32: integer,
	int64: integer,
	sfixed64: {
		wire: WireType.Bit64,
		read: (reader) => reader.fixed32() + reader.sfixed32() * 2 ** 32,
		write: (writer, value) => writer.fixed32(value >>> 0).sfixed32(Math.floor(value / 2 ** 32)),
		ofJson: numberOf,
	},
	double: {
		wire: WireType.Bit64,
		read: (reader) => reader.double(),
		write: (writer, value) => writer.double(value),
		ofJson: numberOf,
	},
};

export const scalars: Readonly<Record<keyof ScalarValues, Scalar<unknown>>> = table;

export function wireTypeOf(type: FieldType): WireType {
	return typeof type === 'object' || type === 'value'
		? WireType.LengthDelimited
		: scalars[type].wire;
}
