import {
	type DecodeOptions,
	decodeMessage,
	encodeMessage,
	type Field,
	type FieldType,
	type MessageType,
	messageOfJson,
} from '@flotilla/http/protobuf';
import { limits } from '../limits.ts';
import { type Message, type MessageName, messages } from './messages.ts';

const types = new Map<MessageName, MessageType>();

/** Resolves the names in the table of messages. */
function typeOf(message: MessageName): MessageType {
	const known = types.get(message);
	if (known !== undefined) return known;
	const fields = new Map<number, Field>();
	const created = { name: message, fields };
	// Registered before its fields, because it may contain itself.
	types.set(message, created);
	const declared = Object.entries<readonly [number, string]>(messages[message]);
	for (const [name, [number, written]] of declared) {
		const item = written.replace('[]', '');
		const type = item in messages ? typeOf(item as MessageName) : (item as FieldType);
		const shape = item === written ? 'single' : 'list';
		fields.set(number, { number, name, type, shape, absent: 'nothing' });
	}
	return created;
}

const options: DecodeOptions = { isTolerant: true, depth: 64, messages: limits.bodyMessages };

export function encode<Name extends MessageName>(
	name: Name,
	message: Message<Name, Uint8Array>,
): Uint8Array<ArrayBuffer> {
	return encodeMessage(typeOf(name), message);
}

/** @throws {Error} The bytes are not such a message, or exceed a limit. */
export function decode<Name extends MessageName>(name: Name, bytes: Uint8Array): Message<Name> {
	return decodeMessage(typeOf(name), bytes, options) as Message<Name>;
}

/** @throws {Error} The bytes are not such a message, or exceed a limit. */
export function decodeJson<Name extends MessageName>(name: Name, bytes: Uint8Array): Message<Name> {
	// Counts `{` and `[` before parsing, which would make an object of each.
	const count = bytes.reduce((sum, byte) => sum + Number(byte === 0x7b || byte === 0x5b), 0);
	if (count > limits.bodyMessages) {
		throw new Error(`it has more than ${limits.bodyMessages} messages`);
	}
	const json: unknown = JSON.parse(new TextDecoder().decode(bytes));
	return messageOfJson(typeOf(name), json, options) as Message<Name>;
}
