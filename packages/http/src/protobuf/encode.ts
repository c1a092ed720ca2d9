import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { type FieldType, isMessage, listValue, type MessageType, struct } from './message-type.ts';
import { scalarOf, takesNull, zeroOf } from './scalars.ts';

/** The writer of the last small message: a new buffer costs more than encoding one. */
let spare: BinaryWriter | undefined;
const SPARE_BYTES = 65_536;

/**
 * Encodes an object that fits the type. Leaves out fields that the type does not have. A nested message may be given as
 * its encoded bytes.
 */
export function encodeMessage(type: MessageType, value: unknown): Uint8Array<ArrayBuffer> {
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
	for (const { number, name, type, shape, key: keyType = 'string' } of fields.values()) {
		const given = value[name];
		if (given === undefined || (given === null && !takesNull(type))) continue;
		if (!Object.hasOwn(value, name)) continue;
		if (shape === 'single') writeValue(writer, number, type, given);
		else if (shape === 'list') {
			for (const item of (given ?? []) as readonly unknown[])
				writeValue(writer, number, type, item);
		} else {
			for (const [key, item] of Object.entries(given ?? {})) {
				writer.tag(number, WireType.LengthDelimited).fork();
				writeValue(writer, 1, keyType, zeroOf(keyType) === false ? key === 'true' : key);
				writeValue(writer, 2, type, item);
				writer.join();
			}
		}
	}
}

function writeValue(writer: BinaryWriter, number: number, type: FieldType, value: unknown): void {
	if (type !== 'value' && !isMessage(type)) {
		const scalar = scalarOf(type);
		scalar.write(writer.tag(number, scalar.wire), value);
		return;
	}
	writer.tag(number, WireType.LengthDelimited);
	if (value instanceof Uint8Array) {
		writer.bytes(value);
		return;
	}
	writer.fork();
	if (type === 'value') writeJson(writer, value);
	else
		writeMessage(
			writer,
			type,
			(type.json?.toFields(value) ?? value) as Readonly<Record<string, unknown>>,
		);
	writer.join();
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
