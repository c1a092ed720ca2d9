// `pg` turns each field of a row into a string by a call into Node, which is a third of the cost of a large result. The
// connections of this package make short fields without one. The two hooks are not public, so both packages have exact versions.
import type { Readable } from 'node:stream';
import type { Client } from 'pg';
import { type BackendMessage, DataRowMessage } from 'pg-protocol/dist/messages.js';
import { Parser } from 'pg-protocol/dist/parser.js';

const DATA_ROW = 0x44;

/** Room for the characters of a short field, by its size. From about 40 bytes on, the call is cheaper. */
const codesBySize = Array.from({ length: 40 }, (_, size) => new Array<number>(size).fill(0));

/** @param length That of the message, which includes its own four bytes. */
type HandlePacket = (offset: number, code: number, length: number, bytes: Buffer) => BackendMessage;

/** Call it before the client connects. Other clients of the process stay as they are. */
export function speedUpRows({ connection }: Client): void {
	const attachListeners = (stream: Readable): void => {
		const parser = rowParser();
		const emit = (message: BackendMessage): void =>
			void connection.emit(message.name === 'error' ? 'errorMessage' : message.name, message);
		stream.on('data', (bytes: Buffer) => parser.parse(bytes, emit));
	};
	Object.assign(connection, { attachListeners });
}

function rowParser(): Parser {
	const parser = new Parser();
	const handleAny: HandlePacket = Reflect.get(parser, 'handlePacket').bind(parser);
	const handlePacket: HandlePacket = (offset, code, length, bytes) =>
		code === DATA_ROW
			? new DataRowMessage(length, fieldsOf(bytes, offset))
			: handleAny(offset, code, length, bytes);
	return Object.assign(parser, { handlePacket });
}

function fieldsOf(bytes: Buffer, start: number): (string | null)[] {
	const fields = new Array<string | null>(bytes.readInt16BE(start));
	for (let index = 0, at = start + 2; index < fields.length; index++) {
		const size = bytes.readInt32BE(at);
		at += 4;
		if (size < 0) fields[index] = null;
		else {
			fields[index] = shortAscii(bytes, at, size) ?? bytes.toString('utf8', at, at + size);
			at += size;
		}
	}
	return fields;
}

/** Slices of one string for the row would be as quick, but `JSON.stringify` takes twice as long for them. */
function shortAscii(bytes: Buffer, start: number, size: number): string | undefined {
	const codes = codesBySize[size];
	if (codes === undefined) return undefined;
	for (let at = 0; at < size; at++) {
		const code = bytes[start + at] as number;
		if (code > 0x7f) return undefined;
		codes[at] = code;
	}
	return String.fromCharCode.apply(null, codes);
}
