import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { type FieldType, listValue, type MessageType, struct } from './message-type.ts';

/** The writer of the last small message: a new buffer costs more than encoding one. */
let spare: BinaryWriter | undefined;
const SPARE_BYTES = 65_536;

/** Encodes an object whose JSON fits the type. Leaves out fields that the type does not have. */
export function encodeMessage(type: MessageType, value: unknown): Uint8Array {
	const writer = spare ?? new BinaryWriter();
	spare = undefined;
	writeMessage(writer, type, value as Readonly<Record<string, unknown>>);
	const bytes = writer.finish();
	if (bytes.length <= SPARE_BYTES) spare = writer;
	return bytes;
}

function writeMessage(
	writer: BinaryWriter,
	{ fields }: MessageType,
	value: Readonly<Record<string, unknown>>,
): void {
	for (const { number, name, type, shape } of fields.values()) {
		const given = Object.hasOwn(value, name) ? value[name] : undefined;
		if (given === undefined || (given === null && type !== 'value')) continue;
		if (shape === 'single') writeValue(writer, number, type, given);
		else if (shape === 'list') {
			for (const item of (given ?? []) as readonly unknown[])
				writeValue(writer, number, type, item);
		} else {
			for (const [key, item] of Object.entries(given ?? {})) {
				writer.tag(number, WireType.LengthDelimited).fork();
				writeValue(writer, 1, 'string', key);
				writeValue(writer, 2, type, item);
				writer.join();
			}
		}
	}
}

function writeValue(writer: BinaryWriter, number: number, type: FieldType, value: unknown): void {
	switch (type) {
		case 'string':
			writer.tag(number, WireType.LengthDelimited).string(value as string);
			break;
		case 'bytes':
			writer.tag(number, WireType.LengthDelimited).bytes(value as Uint8Array);
			break;
		case 'bool':
			writer.tag(number, WireType.Varint).bool(value as boolean);
			break;
		case 'int32':
		case 'int64':
			writer.tag(number, WireType.Varint).int64(value as number);
			break;
		case 'double':
			writer.tag(number, WireType.Bit64).double(value as number);
			break;
		case 'value':
			writer.tag(number, WireType.LengthDelimited).fork();
			writeJson(writer, value);
			writer.join();
			break;
		default:
			writer.tag(number, WireType.LengthDelimited).fork();
			writeMessage(writer, type, value as Readonly<Record<string, unknown>>);
			writer.join();
	}
}

/** Writes the content of a `google.protobuf.Value`. */
function writeJson(writer: BinaryWriter, value: unknown): void {
	if (value === null) writer.tag(1, WireType.Varint).int32(0);
	else if (typeof value === 'number') writeValue(writer, 2, 'double', value);
	else if (typeof value === 'string') writeValue(writer, 3, 'string', value);
	else if (typeof value === 'boolean') writeValue(writer, 4, 'bool', value);
	else if (Array.isArray(value)) writeValue(writer, 6, listValue, { values: value });
	else writeValue(writer, 5, struct, { fields: value });
}
