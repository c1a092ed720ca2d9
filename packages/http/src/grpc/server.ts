import { constants, createServer, type Http2Server, type ServerHttp2Stream } from 'node:http2';
import { errorTable, isFlotillaError } from 'flotilla';
import { GrpcCall } from './call.ts';
import { type GrpcStatus, statusCodeOf, statusCodes } from './status.ts';

/** Serves a call, which ends when the promise settles. A `FlotillaError` becomes its status. */
export type GrpcMethod = (call: GrpcCall) => Promise<void>;

export interface GrpcServerOptions {
	/** By path: `/package.Service/Method`. */
	readonly methods: ReadonlyMap<string, GrpcMethod>;
	readonly acceptsGzip?: boolean;
	/** The calls in flight on one connection. Unlimited by default. */
	readonly callsPerConnection?: number;
	/** A call is cancelled after this time, or at the deadline of its client if that is earlier. Unlimited by default. */
	readonly timeoutMs?: number;
}

/** The longest delay of a timer. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** Creates a clear-text HTTP/2 server that speaks only gRPC. */
export function grpcServer(options: GrpcServerOptions): Http2Server {
	const { callsPerConnection: maxConcurrentStreams } = options;
	const settings = maxConcurrentStreams === undefined ? {} : { maxConcurrentStreams };
	return createServer({ settings }).on('stream', (stream: ServerHttp2Stream, headers) => {
		stream.on('error', () => {});
		// Drop the rest of a rejected request, so that the stream can close.
		void serve(new GrpcCall(stream, headers, options), options).finally(() => stream.resume());
	});
}

async function serve(call: GrpcCall, { methods, timeoutMs }: GrpcServerOptions): Promise<void> {
	const { headers, stream } = call;
	if (stream.closed || stream.destroyed) return;
	const method = methods.get(headers[':path'] ?? '');
	if (method === undefined) {
		const message = `This server has only ${[...methods.keys()].join(', ')}.`;
		return call.end({ code: statusCodes.unimplemented, message });
	}
	try {
		const allowedMs = Math.min(call.timeoutMs() ?? Infinity, timeoutMs ?? Infinity);
		if (allowedMs <= TIMER_MAX_MS) {
			const timer = setTimeout(() => stream.close(constants.NGHTTP2_CANCEL), allowedMs).unref();
			stream.once('close', () => clearTimeout(timer));
		}
		await method(call);
		call.end();
	} catch (error) {
		call.end(statusOf(error));
	}
}

function statusOf(error: unknown): GrpcStatus {
	if (!isFlotillaError(error)) return { code: statusCodes.internal, message: String(error) };
	return { code: statusCodeOf(errorTable[error.code].status), message: error.message };
}
