import { WireType } from '@bufbuild/protobuf/wire';
import {
	type Field,
	type FieldType,
	isMessage,
	type MessageType,
	type Scalar,
	type ScalarType,
	type ScalarValues,
} from './message-type.ts';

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

export function scalarOf(type: keyof ScalarValues | ScalarType): Scalar<unknown> {
	return typeof type === 'string' ? scalars[type] : type;
}

export function wireTypeOf(type: FieldType): WireType {
	return type === 'value' || isMessage(type) ? WireType.LengthDelimited : scalarOf(type).wire;
}

/** The value that an encoder leaves out where a field has no presence. */
export function zeroOf(type: FieldType): unknown {
	if (isMessage(type)) return completed(type, {});
	if (typeof type === 'object') return type.zero;
	if (type === 'string' || type === 'hex') return '';
	if (type === 'bytes') return new Uint8Array();
	if (type === 'bool') return false;
	return type === 'value' ? null : 0;
}

/** Whether `null` is a value of a field. Otherwise it means that the field is absent. */
export function takesNull(type: FieldType): boolean {
	return !isMessage(type) && zeroOf(type) === null;
}

/** Returns the value that an object has for an absent field; `undefined` when it has no such field. */
export function absentValue({ absent, shape, type }: Field): unknown {
	if (absent === 'nothing') return undefined;
	if (absent === 'zero') return zeroOf(type);
	return absent === 'null' ? null : shape === 'map' ? {} : [];
}

/** Adds the absent fields to those of a message that were read, and returns its value. */
export function completed(type: MessageType, value: Record<string, unknown>): unknown {
	for (const field of type.fields.values()) {
		if (field.absent === 'nothing' || Object.hasOwn(value, field.name)) continue;
		value[field.name] = absentValue(field);
	}
	return type.json === undefined ? value : type.json.ofFields(value);
}
