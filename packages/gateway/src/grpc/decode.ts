import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { FlotillaError } from 'flotilla';
import type { BodySize } from '../body-size.ts';
import {
	absentValue,
	type Field,
	type FieldType,
	listValue,
	type MessageType,
	messageType,
	struct,
} from './message-type.ts';

/**
 * Decodes a message to an object as JSON has it. As strict as the parser of JSON: refuses unknown and repeated fields,
 * invalid UTF-8 and numbers that JSON cannot hold.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`
 */
export function decodeMessage(type: MessageType, bytes: Uint8Array, most: BodySize): unknown {
	try {
		return new Decoder(most).message(type, bytes, 1);
	} catch (error) {
		if (error instanceof FlotillaError) throw error;
		// The reader throws a RangeError at the end of the bytes, and others for lengths and tags that cannot be.
		throw refusal(`${type.name} is not encoded as Protocol Buffers`);
	}
}

function refusal(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_REQUEST_MALFORMED', `The message cannot be read: ${reason}.`);
}

const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const MAP_ENTRY = 'an entry of a map';

const wireTypes = {
	string: WireType.LengthDelimited,
	bytes: WireType.LengthDelimited,
	value: WireType.LengthDelimited,
	double: WireType.Bit64,
	bool: WireType.Varint,
	int32: WireType.Varint,
	int64: WireType.Varint,
} as const;

class Decoder {
	readonly #most: BodySize;
	#entries = 0;

	constructor(most: BodySize) {
		this.#most = most;
	}

	message(type: MessageType, bytes: Uint8Array, depth: number): Record<string, unknown> {
		if (depth > this.#most.depth) throw refusal('it is nested too deeply');
		const value: Record<string, unknown> = {};
		const reader = new BinaryReader(bytes);
		while (reader.pos < reader.len) {
			const [number, wire] = reader.tag();
			const field = type.fields.get(number);
			if (field === undefined) throw refusal(`${type.name} has no field ${number}`);
			// An entry of a map counts once, as in JSON.
			if (type.name !== MAP_ENTRY) this.#count();
			this.#field(value, field, reader, wire, depth);
		}
		for (const field of type.fields.values()) {
			const absent = Object.hasOwn(value, field.name) ? undefined : absentValue(field);
			if (absent !== undefined) value[field.name] = absent;
		}
		return value;
	}

	#field(
		value: Record<string, unknown>,
		{ name, type, shape }: Field,
		reader: BinaryReader,
		wire: WireType,
		depth: number,
	): void {
		if (shape === 'single') {
			if (Object.hasOwn(value, name)) throw refusal(`it has the field ${name} twice`);
			value[name] = this.#value(type, reader, wire, depth);
		} else if (shape === 'list') {
			if (!Object.hasOwn(value, name)) value[name] = [];
			const items = value[name] as unknown[];
			const isPacked = wire === WireType.LengthDelimited && wireTypeOf(type) !== wire;
			if (!isPacked) items.push(this.#value(type, reader, wire, depth));
			else {
				const packed = new BinaryReader(reader.bytes());
				while (packed.pos < packed.len) {
					this.#count();
					items.push(this.#value(type, packed, wireTypeOf(type), depth));
				}
			}
		} else {
			if (!Object.hasOwn(value, name)) value[name] = {};
			this.#entry(value[name] as Record<string, unknown>, type, reader, wire, depth);
		}
	}

	#entry(
		map: Record<string, unknown>,
		type: FieldType,
		reader: BinaryReader,
		wire: WireType,
		depth: number,
	): void {
		if (wire !== WireType.LengthDelimited) throw refusal('a map has the wrong wire type');
		const entry = messageType(MAP_ENTRY, {
			1: ['key', 'string'],
			2: ['value', type],
		});
		const { key = '', value = defaultOf(type) } = this.message(entry, reader.bytes(), depth);
		if (key === '__proto__' || Object.hasOwn(map, key as string)) {
			throw refusal('a map has the same key twice, or __proto__');
		}
		map[key as string] = value;
	}

	#value(type: FieldType, reader: BinaryReader, wire: WireType, depth: number): unknown {
		if (wire !== wireTypeOf(type)) throw refusal('a field has the wrong wire type');
		switch (type) {
			case 'string':
				return text.decode(reader.bytes());
			case 'bytes':
				return reader.bytes();
			case 'bool':
				return reader.bool();
			case 'double': {
				const number = reader.double();
				if (!Number.isFinite(number)) throw refusal('a number is not finite');
				return number;
			}
			case 'int32':
			case 'int64': {
				const number = Number(reader.int64());
				if (!Number.isSafeInteger(number)) throw refusal('an integer exceeds 53 bits');
				return number;
			}
			case 'value':
				return this.#json(reader.bytes(), depth);
			default:
				return this.message(type, reader.bytes(), depth + 1);
		}
	}

	/** A `google.protobuf.Value`. */
	#json(bytes: Uint8Array, depth: number): unknown {
		const reader = new BinaryReader(bytes);
		const [number, wire] = reader.tag();
		const read = (type: FieldType) => this.#value(type, reader, wire, depth);
		const readers: readonly (() => unknown)[] = [
			() => (read('int32') === 0 ? null : undefined),
			() => read('double'),
			() => read('string'),
			() => read('bool'),
			() => (read(struct) as { fields: unknown }).fields,
			() => (read(listValue) as { values: unknown }).values,
		];
		const value = readers[number - 1]?.();
		if (value === undefined || reader.pos < reader.len) {
			throw refusal('a google.protobuf.Value has not exactly one known kind');
		}
		return value;
	}

	#count(): void {
		this.#entries++;
		if (this.#entries > this.#most.entries) throw refusal('it has too many fields and items');
	}
}

function wireTypeOf(type: FieldType): WireType {
	return typeof type === 'string' ? wireTypes[type] : WireType.LengthDelimited;
}

/** A value of a map that its encoder left out, because it is the default of its type. */
function defaultOf(type: FieldType): unknown {
	if (typeof type === 'object') return {};
	if (type === 'string') return '';
	if (type === 'bool') return false;
	return type === 'value' ? null : 0;
}
