/**
 * Zod schemas for the messages of an existing `.proto` file, as `flotilla contract import` writes them. Values have the form of
 * ProtoJSON: 64-bit integers, bytes and times are strings, and enums are names.
 *
 * @module
 * @see https://protobuf.dev/programming-guides/json/
 * @example
 * import * as proto from 'flotilla/protobuf';
 * const Book = proto.message('library.v1.Book', { copies: proto.field(3, proto.int64.default('0')) });
 */

export { errors } from './contract/protobuf/errors.ts';
export {
	enumeration,
	type FieldOptions,
	field,
	map,
	message,
} from './contract/protobuf/messages.ts';
export {
	bytes,
	duration,
	fixed32,
	fixed64,
	float,
	int64,
	listValue,
	nullValue,
	sfixed32,
	sfixed64,
	sint32,
	sint64,
	struct,
	timestamp,
	uint32,
	uint64,
	wrapper,
} from './contract/protobuf/scalars.ts';
