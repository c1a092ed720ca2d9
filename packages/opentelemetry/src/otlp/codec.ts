import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { limits } from '../limits.ts';
import { type Message, type MessageName, messages, type Scalars } from './messages.ts';

interface Scalar<Value> {
	readonly wire: WireType;
	read(reader: BinaryReader): Value;
	write(writer: BinaryWriter, value: Value): void;
	/** `undefined` for a value of another type. */
	ofJson(value: unknown): Value | undefined;
}

/** JSON has numbers of 64 bits, NaN and the infinities as texts. */
function numberOf(value: unknown): number | undefined {
	if (typeof value === 'number') return value;
	const isNumber = typeof value === 'string' && (value === 'NaN' || !Number.isNaN(Number(value)));
	return isNumber ? Number(value) : undefined;
}

const scalars: { readonly [Name in keyof Scalars]: Scalar<Scalars[Name]> } = {
	id: {
		wire: WireType.LengthDelimited,
		read: (reader) => Buffer.from(reader.bytes()).toString('hex'),
		write: (writer, value) => writer.bytes(Buffer.from(value, 'hex')),
		ofJson: (value) =>
			typeof value === 'string' && /^[\da-f]*$/i.test(value) ? value.toLowerCase() : undefined,
	},
	string: {
		wire: WireType.LengthDelimited,
		read: (reader) => reader.string(),
		write: (writer, value) => writer.string(value),
		ofJson: (value) => (typeof value === 'string' ? value : undefined),
	},
	bool: {
		wire: WireType.Varint,
		read: (reader) => reader.bool(),
		write: (writer, value) => writer.bool(value),
		ofJson: (value) => (typeof value === 'boolean' ? value : undefined),
	},
	int: {
		wire: WireType.Varint,
		read: (reader) => Number(reader.int64()),
		write: (writer, value) => writer.int64(value),
		ofJson: numberOf,
	},
	double: {
		wire: WireType.Bit64,
		read: (reader) => reader.double(),
		write: (writer, value) => writer.double(value),
		ofJson: numberOf,
	},
	fixed64: {
		wire: WireType.Bit64,
		read: (reader) => reader.fixed32() + reader.sfixed32() * 2 ** 32,
		write: (writer, value) => writer.fixed32(value >>> 0).sfixed32(Math.floor(value / 2 ** 32)),
		ofJson: numberOf,
	},
	packed: {
		wire: WireType.LengthDelimited,
		read: (reader) => reader.bytes(),
		write: (writer, value) => writer.bytes(value),
		ofJson: () => new Uint8Array(),
	},
};

interface Field {
	readonly name: string;
	readonly number: number;
	readonly isList: boolean;
	readonly wire: WireType;
	/** `undefined` for a message, which `type` names. */
	readonly scalar: Scalar<unknown> | undefined;
	readonly type: MessageName;
}

const fieldsOf = Object.fromEntries(
	Object.entries(messages).map(([message, fields]) => [
		message,
		Object.entries<readonly [number, string]>(fields).map(([name, [number, type]]): Field => {
			const scalar: Scalar<unknown> | undefined = scalars[type as keyof Scalars];
			const wire = scalar?.wire ?? WireType.LengthDelimited;
			return {
				name,
				number,
				scalar,
				wire,
				isList: type.endsWith('[]'),
				type: type.replace('[]', '') as MessageName,
			};
		}),
	]),
) as Record<MessageName, Field[]>;

type Fields = Record<string, unknown>;

const depthMax = 64;

export function encode<Name extends MessageName>(
	name: Name,
	message: Message<Name, Uint8Array>,
): Uint8Array<ArrayBuffer> {
	const writer = new BinaryWriter();
	const write = (type: MessageName, fields: Fields): void => {
		for (const field of fieldsOf[type]) {
			const given = fields[field.name];
			if (given === undefined) continue;
			for (const value of field.isList ? (given as unknown[]) : [given]) {
				writer.tag(field.number, field.wire);
				if (field.scalar !== undefined) field.scalar.write(writer, value);
				else if (value instanceof Uint8Array) writer.bytes(value);
				else {
					writer.fork();
					write(field.type, value as Fields);
					writer.join();
				}
			}
		}
	};
	write(name, message);
	return writer.finish();
}

/** @throws {Error} The bytes are no such message, or beyond a limit. */
export function decode<Name extends MessageName>(name: Name, bytes: Uint8Array): Message<Name> {
	const reader = new BinaryReader(bytes);
	let count = 0;
	const read = (type: MessageName, length: number, depth: number): Fields => {
		checkLimits(++count, depth);
		const end = reader.pos + length;
		const fields: Fields = {};
		while (reader.pos < end) {
			const [number, wire] = reader.tag();
			const field = fieldsOf[type].find((one) => one.number === number && one.wire === wire);
			if (field === undefined) {
				reader.skip(wire, number);
				continue;
			}
			const value = field.scalar?.read(reader) ?? read(field.type, reader.uint32(), depth + 1);
			if (field.isList && field.name in fields) (fields[field.name] as unknown[]).push(value);
			else fields[field.name] = field.isList ? [value] : value;
		}
		if (reader.pos !== end) throw new Error(`a field reaches beyond its ${type}`);
		return fields;
	};
	return read(name, bytes.length, 0) as Message<Name>;
}

/** @throws {Error} The bytes are no such message, or beyond a limit. */
export function decodeJson<Name extends MessageName>(name: Name, bytes: Uint8Array): Message<Name> {
	// Counts `{` and `[` before parsing, which would make an object of each.
	checkLimits(
		bytes.reduce((count, byte) => count + Number(byte === 0x7b || byte === 0x5b), 0),
		0,
	);
	const read = (type: MessageName, given: unknown, depth: number): Fields => {
		checkLimits(0, depth);
		if (typeof given !== 'object' || given === null || Array.isArray(given)) {
			throw new Error(`${type} must be an object`);
		}
		const fields: Fields = {};
		for (const { name, scalar, isList, type: inner } of fieldsOf[type]) {
			const value = (given as Fields)[name];
			if (value === undefined || value === null) continue;
			if (scalar !== undefined) fields[name] = scalar.ofJson(value);
			else if (!isList) fields[name] = read(inner, value, depth + 1);
			else if (Array.isArray(value))
				fields[name] = value.map((item) => read(inner, item, depth + 1));
			if (fields[name] === undefined) throw new Error(`${type}.${name} has the wrong type`);
		}
		return fields;
	};
	return read(name, JSON.parse(new TextDecoder().decode(bytes)), 0) as Message<Name>;
}

function checkLimits(count: number, depth: number): void {
	if (count > limits.bodyMessages)
		throw new Error(`it has more than ${limits.bodyMessages} messages`);
	if (depth > depthMax) throw new Error(`it has more than ${depthMax} levels`);
}
