import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { isFlotillaError } from 'flotilla';
import {
	type Field,
	type FieldType,
	isMessage,
	listValue,
	type MessageType,
	messageType,
	struct,
} from './message-type.ts';
import { DecodeBudget, type DecodeOptions, unreadable } from './options.ts';
import { completed, scalarOf, wireTypeOf, zeroOf } from './scalars.ts';

/**
 * Decodes a message to a plain object. Skips unknown fields, which a newer sender may have.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: the bytes are not such a message, or exceed a limit.
 */
export function decodeMessage(
	type: MessageType,
	bytes: Uint8Array,
	options: DecodeOptions,
): unknown {
	try {
		return new Decoder(bytes, options).message(type, bytes.length, 1);
	} catch (error) {
		if (isFlotillaError(error)) throw error;
		// The reader throws at the end of the bytes, and for invalid lengths, tags and UTF-8.
		unreadable(`${type.name} is not encoded as Protocol Buffers`);
	}
}

type Fields = Record<string, unknown>;

const MAP_ENTRY = 'an entry of a map';
/** The deepest nesting of unknown groups, as in other readers. */
const GROUP_DEPTH = 100;

/** The kinds of a `google.protobuf.Value`, by field number. */
const valueKinds: Readonly<Record<number, FieldType>> = {
	1: 'int32',
	2: 'double',
	3: 'string',
	4: 'bool',
	5: struct,
	6: listValue,
};

class Decoder {
	readonly #reader: BinaryReader;
	readonly #budget: DecodeBudget;
	readonly #isStrict: boolean;

	constructor(bytes: Uint8Array, options: DecodeOptions) {
		this.#reader = new BinaryReader(bytes);
		this.#budget = new DecodeBudget(options);
		this.#isStrict = !options.isTolerant;
	}

	/** Reads the fields up to the position `end`. */
	message(type: MessageType, end: number, depth: number): unknown {
		const reader = this.#reader;
		this.#budget.countMessage(depth);
		const value: Fields = {};
		while (reader.pos < end) {
			const [number, wire] = reader.tag();
			const field = type.fields.get(number);
			if (field !== undefined && accepts(field, wire)) {
				// An entry of a map counts once, as in JSON.
				if (type.name !== MAP_ENTRY) this.#budget.countEntry();
				this.#field(value, field, wire, depth);
			} else if (field === undefined || !this.#isStrict) this.#skip(number, wire, 0);
			else unreadable(`the field ${field.name} has the wrong wire type`);
		}
		if (reader.pos !== end) unreadable(`a field reaches beyond its ${type.name}`);
		return completed(type, value);
	}

	/** The reader can skip a group itself, but would not count the fields in it. */
	#skip(number: number, wire: WireType, groups: number): void {
		this.#budget.countUnknownField();
		if (wire !== WireType.StartGroup) {
			this.#reader.skip(wire);
			return;
		}
		if (groups >= GROUP_DEPTH) unreadable(`it has more than ${GROUP_DEPTH} levels of groups`);
		for (;;) {
			const [inner, innerWire] = this.#reader.tag();
			if (innerWire === WireType.EndGroup && inner === number) return;
			this.#skip(inner, innerWire, groups + 1);
		}
	}

	#field(value: Fields, field: Field, wire: WireType, depth: number): void {
		const { name, type, shape } = field;
		if (shape === 'single') {
			if (this.#isStrict && Object.hasOwn(value, name)) {
				unreadable(`it has the field ${name} twice`);
			}
			value[name] = this.#value(type, depth);
		} else if (shape === 'list') {
			if (!Object.hasOwn(value, name)) value[name] = [];
			const items = value[name] as unknown[];
			if (wire === wireTypeOf(type)) items.push(this.#value(type, depth));
			else this.#packed(items, type, depth);
		} else {
			if (!Object.hasOwn(value, name)) value[name] = {};
			this.#entry(value[name] as Fields, field, depth);
		}
	}

	#packed(items: unknown[], type: FieldType, depth: number): void {
		const end = this.#end();
		while (this.#reader.pos < end) {
			this.#budget.countEntry();
			items.push(this.#value(type, depth));
		}
		if (this.#reader.pos !== end) unreadable('an item reaches beyond its list');
	}

	#entry(map: Fields, { key: keyType = 'string', type }: Field, depth: number): void {
		const entry = messageType(MAP_ENTRY, { 1: ['key', keyType], 2: ['value', type] });
		const { key = zeroOf(keyType), value = zeroOf(type) } = this.message(
			entry,
			this.#end(),
			depth,
		) as Fields;
		if (key === '__proto__' || (this.#isStrict && Object.hasOwn(map, key as string))) {
			unreadable('a map has the same key twice, or __proto__');
		}
		map[key as string] = value;
	}

	#value(type: FieldType, depth: number): unknown {
		if (isMessage(type)) return this.message(type, this.#end(), depth + 1);
		if (type === 'value') return this.#json(depth);
		const value = scalarOf(type).read(this.#reader, this.#isStrict);
		if (this.#isStrict && typeof type === 'string' && typeof value === 'number') {
			if (!Number.isFinite(value)) unreadable('a number is not finite');
			if (type !== 'double' && !Number.isSafeInteger(value)) {
				unreadable('an integer exceeds 53 bits');
			}
		}
		return value;
	}

	/** Reads a `google.protobuf.Value`. */
	#json(depth: number): unknown {
		const reason = 'a google.protobuf.Value must have exactly one known kind';
		const end = this.#end();
		let kind: FieldType | undefined;
		let value: unknown;
		while (this.#reader.pos < end) {
			const [number, wire] = this.#reader.tag();
			const found = valueKinds[number];
			if (found === undefined) this.#skip(number, wire, 0);
			else if (kind !== undefined || wire !== wireTypeOf(found)) unreadable(reason);
			else {
				kind = found;
				value = this.#value(kind, depth);
			}
		}
		if (kind === undefined || this.#reader.pos !== end) unreadable(reason);
		if (kind === struct) return (value as Fields).fields;
		if (kind === listValue) return (value as Fields).values;
		if (kind !== 'int32') return value;
		return value === 0 ? null : unreadable(reason);
	}

	/** Reads a length, and returns the position at which its content ends. */
	#end(): number {
		const length = this.#reader.uint32();
		return this.#reader.pos + length;
	}
}

/** Lists of numbers and booleans may also be packed into one length-delimited field. */
function accepts({ type, shape }: Field, wire: WireType): boolean {
	if (shape !== 'single' && wire === WireType.LengthDelimited) return true;
	return shape !== 'map' && wire === wireTypeOf(type);
}
