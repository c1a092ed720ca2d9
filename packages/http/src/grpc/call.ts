import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import { type Frame, framed, messagesOf, onlyFrame } from './frames.ts';
import { type GrpcStatus, trailersOf } from './status.ts';
import { grpcTimeoutMs } from './timeout.ts';

export interface GrpcCallOptions {
	/** Returns further response headers, names and values in turn. Called when the response begins. */
	readonly metadata?: () => readonly string[];
	/** Whether `onlyMessage` accepts a message that is compressed with gzip. */
	readonly acceptsGzip?: boolean;
}

const withTrailers = { waitForTrailers: true, sendDate: false };

/** The server side of one gRPC call. Once the call has ended or its client has left, sending does nothing. */
export class GrpcCall {
	readonly request: Http2ServerRequest;
	/** Emits `drain` when the client accepts messages again, and `close` at the end. */
	readonly response: Http2ServerResponse;
	readonly #options: GrpcCallOptions;

	constructor(response: Http2ServerResponse, options: GrpcCallOptions = {}) {
		this.request = response.req;
		this.response = response;
		this.#options = options;
	}

	/**
	 * The time that the client allows for the call; `undefined` without a deadline.
	 *
	 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`, `FLOTILLA_DEADLINE_EXCEEDED`
	 */
	timeoutMs(): number | undefined {
		return grpcTimeoutMs(this.request.headers['grpc-timeout']?.toString());
	}

	/**
	 * Takes the only message from the body of the request. The server reads and decompresses the body itself, because
	 * it accounts for the memory of all bodies together.
	 *
	 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`, `FLOTILLA_BODY_TOO_LARGE`, `FLOTILLA_CONTENT_TYPE_UNSUPPORTED`
	 */
	onlyMessage(body: Buffer, bytesMax: number): Frame {
		const { acceptsGzip = false } = this.#options;
		const allowsGzip = acceptsGzip && this.request.headers['grpc-encoding'] === 'gzip';
		return onlyFrame(body, { bytesMax, allowsGzip });
	}

	/** Yields the messages of a streaming request, which must not be compressed. Throws like `onlyMessage`. */
	messages(bytesMax: number): AsyncIterable<Buffer> {
		return messagesOf(this.request.iterator({ destroyOnReturn: false }), bytesMax);
	}

	/** Whether the call is open and the client keeps up with its messages. */
	get isWritable(): boolean {
		return this.#isOpen && !this.response.stream.writableNeedDrain;
	}

	/** Sends the response headers, unless they were sent. Returns whether the call is open. */
	begin(): boolean {
		if (!this.#isOpen) return false;
		const { stream } = this.response;
		if (!stream.headersSent) stream.respond(this.#headers(), withTrailers);
		return true;
	}

	/** Sends a message. Returns `isWritable`. */
	send(message: Uint8Array): boolean {
		return this.begin() && this.response.write(framed(message));
	}

	/** Ends the call; without a status, it has succeeded. */
	end(status?: GrpcStatus): void {
		const { response } = this;
		const { stream } = response;
		if (stream.destroyed || response.writableEnded) return;
		if (stream.headersSent) response.addTrailers(trailersOf(status));
		else if (!stream.closed) {
			// "Trailers-Only": clients never retry a call once they have seen headers without a status.
			const list = [...this.#headers(), ...Object.entries(trailersOf(status)).flat()];
			stream.respond(list, { endStream: true });
		}
		response.end();
	}

	get #isOpen(): boolean {
		const { closed, destroyed, writableEnded } = this.response.stream;
		return !(closed || destroyed || writableEnded);
	}

	/** Names and values in turn, which Node.js sends without copying them. */
	#headers(): string[] {
		const { metadata, acceptsGzip } = this.#options;
		const list = ['content-type', 'application/grpc', ...(metadata?.() ?? [])];
		if (acceptsGzip) list.push('grpc-accept-encoding', 'gzip');
		return list;
	}
}
