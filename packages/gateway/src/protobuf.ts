/**
 * Protocol Buffers and the frames of gRPC, for packages that speak a fixed protocol such as xDS.
 *
 * @module
 */

export { decodeMessage } from './grpc/decode.ts';
export { encodeMessage } from './grpc/encode.ts';
export { framed, messagesOf } from './grpc/frames.ts';
export { type MessageType, messageType } from './grpc/message-type.ts';
