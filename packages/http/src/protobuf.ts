/**
 * A Protocol Buffers codec whose message types are plain data.
 *
 * @module
 */

export { decodeMessage } from './protobuf/decode.ts';
export { encodeMessage } from './protobuf/encode.ts';
export { messageOfJson } from './protobuf/json.ts';
export {
	type Field,
	type FieldType,
	type MessageType,
	messageType,
	type ScalarValues,
} from './protobuf/message-type.ts';
export type { DecodeOptions } from './protobuf/options.ts';
