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
	isMessage,
	type MessageType,
	messageType,
	type ScalarType,
	type ScalarValues,
} from './protobuf/message-type.ts';
export type { DecodeOptions } from './protobuf/options.ts';
export { enumType, protoJsonTypes } from './protobuf/proto-json-types.ts';
export { zeroOf } from './protobuf/scalars.ts';
