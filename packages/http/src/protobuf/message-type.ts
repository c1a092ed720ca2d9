import type { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';

/** A message of Protocol Buffers, as plain data. Its values are objects as JSON has them. */
export interface MessageType {
	/** The full name: `orders.v1.Order`. */
	readonly name: string;
	/** By number. */
	readonly fields: ReadonlyMap<number, Field>;
	/** Converts a well-known type whose value is no object of its fields, such as a timestamp. */
	readonly json?: {
		ofFields(fields: Readonly<Record<string, unknown>>): unknown;
		toFields(value: unknown): object;
	};
}

/** The encoding of a value that is no message. */
export interface Scalar<Value> {
	readonly wire: WireType;
	read(reader: BinaryReader, isStrict: boolean): Value;
	write(writer: BinaryWriter, value: Value): void;
	/** Converts the JSON form. Returns `undefined` for a value of another type. */
	ofJson(json: unknown): Value | undefined;
}

/** A scalar or an enum that brings its encoding along. */
export interface ScalarType extends Scalar<unknown> {
	/** `sint64`, or the full name of an enum. */
	readonly name: string;
	readonly zero: unknown;
	/** The numbers of an enum, by name. */
	readonly values?: Readonly<Record<string, number>>;
}

export interface Field {
	readonly number: number;
	/** The name in the object, and in the JSON of the message. */
	readonly name: string;
	readonly type: FieldType;
	/** A list and a map are empty when they are absent; a single value is missing then. */
	readonly shape: 'single' | 'list' | 'map';
	/** See `absentValue`. */
	readonly absent: 'nothing' | 'null' | 'empty' | 'zero';
	/** The name in the `.proto` file, if it may differ. JSON may use it too. */
	readonly declaredName?: string | undefined;
	readonly oneof?: string | undefined;
	/** The type of the keys of a map. Default: `string`. */
	readonly key?: FieldType | undefined;
}

/** The scalar types, and their values in an object. */
export interface ScalarValues {
	string: string;
	bytes: Uint8Array;
	/** `bytes` as hexadecimal digits, also in JSON, like the ids of OTLP. */
	hex: string;
	bool: boolean;
	int32: number;
	int64: number;
	sfixed64: number;
	double: number;
}

/** `value` is any JSON: `google.protobuf.Value`. */
export type FieldType = keyof ScalarValues | 'value' | ScalarType | MessageType;

/** Whether the type is a message other than `value`. */
export function isMessage(type: FieldType): type is MessageType {
	return typeof type === 'object' && 'fields' in type;
}

type GivenField = readonly [name: string, type: FieldType, shape?: Field['shape']];

/** Makes a message from its fields by number: `{ 1: ['code', 'int32'] }`. */
export function messageType(
	name: string,
	fields: Readonly<Record<number, GivenField>>,
): MessageType {
	const numbered = Object.entries(fields).map(([key, given]): [number, Field] => {
		const [field, type, shape = 'single'] = given;
		const absent = shape === 'single' ? 'nothing' : 'empty';
		return [Number(key), { number: Number(key), name: field, type, shape, absent }];
	});
	return { name, fields: new Map(numbered) };
}

export const struct: MessageType = messageType('google.protobuf.Struct', {
	1: ['fields', 'value', 'map'],
});
export const listValue: MessageType = messageType('google.protobuf.ListValue', {
	1: ['values', 'value', 'list'],
});
