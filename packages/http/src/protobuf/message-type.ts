/** A message of Protocol Buffers, as plain data. Its values are objects as JSON has them. */
export interface MessageType {
	/** The full name: `orders.v1.Order`. */
	readonly name: string;
	/** By number. */
	readonly fields: ReadonlyMap<number, Field>;
}

export interface Field {
	readonly number: number;
	/** The name in the object, and in the JSON of the message. */
	readonly name: string;
	readonly type: FieldType;
	/** A list and a map are empty when they are absent; a single value is missing then. */
	readonly shape: 'single' | 'list' | 'map';
	/** See `absentValue`. */
	readonly absent: 'nothing' | 'null' | 'empty';
}

/** Returns the value that an object has for an absent field; `undefined` when it has no such field. */
export function absentValue({ absent, shape }: Field): unknown {
	if (absent === 'nothing') return undefined;
	return absent === 'null' ? null : shape === 'map' ? {} : [];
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
export type FieldType = keyof ScalarValues | 'value' | MessageType;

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
