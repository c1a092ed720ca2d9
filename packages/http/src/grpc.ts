/**
 * gRPC over HTTP/2: frames, statuses, trailers and deadlines.
 *
 * @module
 * @see https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
 */

export { GrpcCall, type GrpcCallOptions } from './grpc/call.ts';
export { FRAME_HEAD_BYTES, framed, messagesOf, onlyFrame } from './grpc/frames.ts';
export { type GrpcMethod, type GrpcServerOptions, grpcServer } from './grpc/server.ts';
export {
	fitsTrailers,
	type GrpcStatus,
	statusCodeOf,
	statusCodes,
	statusIn,
	trailersOf,
} from './grpc/status.ts';
export { connectTimeoutMs, grpcTimeoutMs } from './grpc/timeout.ts';
