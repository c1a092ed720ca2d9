import {
	constants,
	createServer,
	type Http2Server,
	type Http2ServerRequest,
	type Http2ServerResponse,
} from 'node:http2';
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
	const receive = (request: Http2ServerRequest, response: Http2ServerResponse): void => {
		// Drop the rest of a rejected request, so that the stream can close.
		void serve(new GrpcCall(response, options), options).finally(() => request.resume());
	};
	const settings = maxConcurrentStreams === undefined ? {} : { maxConcurrentStreams };
	// Without a listener, Node.js writes `100 Continue` even to a cancelled stream, which ends the process.
	return createServer({ settings }, receive).on('checkContinue', receive);
}

async function serve(call: GrpcCall, { methods, timeoutMs }: GrpcServerOptions): Promise<void> {
	const { url, stream } = call.request;
	if (stream.closed || stream.destroyed) return;
	const method = methods.get(url);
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
