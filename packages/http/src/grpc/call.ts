import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { type Frame, type FrameRules, framed, messagesOf, onlyFrame } from './frames.ts';
import { type GrpcStatus, trailersOf } from './status.ts';
import { grpcTimeoutMs } from './timeout.ts';

export interface GrpcCallOptions {
	/** Returns further response headers, names and values in turn. Called when the response begins. */
	readonly metadata?: () => readonly string[];
	/** Whether the client may compress its messages with gzip. */
	readonly acceptsGzip?: boolean;
}

const plainHeaders = [':status', '200', 'content-type', 'application/grpc'];
const headersWithGzip = [...plainHeaders, 'grpc-accept-encoding', 'gzip'];
const withTrailers = { waitForTrailers: true, sendDate: false };

/** The server side of one gRPC call. Once the call has ended or its client has left, sending does nothing. */
export class GrpcCall {
	/** Has the body of the request. Emits `drain` when the client accepts messages again, and `close` at the end. */
	readonly stream: ServerHttp2Stream;
	readonly headers: IncomingHttpHeaders;
	readonly #options: GrpcCallOptions;

	/** @param stream Needs a listener of `error`: a client causes one by resetting it. */
	constructor(
		stream: ServerHttp2Stream,
		headers: IncomingHttpHeaders,
		options: GrpcCallOptions = {},
	) {
		this.stream = stream;
		this.headers = headers;
		this.#options = options;
	}

	/**
	 * The time that the client allows for the call; `undefined` without a deadline.
	 *
	 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`, `FLOTILLA_DEADLINE_EXCEEDED`
	 */
	timeoutMs(): number | undefined {
		return grpcTimeoutMs(this.headers['grpc-timeout']?.toString());
	}

	/**
	 * Takes the only message from the body of the request. The server reads and decompresses the body itself, because
	 * it accounts for the memory of all bodies together.
	 *
	 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`, `FLOTILLA_BODY_TOO_LARGE`, `FLOTILLA_CONTENT_TYPE_UNSUPPORTED`
	 */
	onlyMessage(body: Buffer, bytesMax: number): Frame {
		return onlyFrame(body, this.#rulesOf(bytesMax));
	}

	/**
	 * Yields the decompressed messages of a streaming request, until it ends or its client leaves. Throws like `onlyMessage`.
	 *
	 * @param bytesMax Keep it small with `acceptsGzip`: decompressing blocks the thread.
	 */
	async *messages(bytesMax: number): AsyncIterable<Buffer> {
		try {
			yield* messagesOf(this.stream.iterator({ destroyOnReturn: false }), this.#rulesOf(bytesMax));
		} catch (error) {
			if (!this.stream.destroyed) throw error;
		}
	}

	/** Whether the call is open and the client keeps up with its messages. */
	get isWritable(): boolean {
		return this.#isOpen && !this.stream.writableNeedDrain;
	}

	/** Sends the response headers, unless they were sent. Returns whether the call is open. */
	begin(): boolean {
		if (!this.#isOpen) return false;
		if (!this.stream.headersSent) this.stream.respond(this.#responseHeaders(), withTrailers);
		return true;
	}

	/** Sends a message. Returns `isWritable`. */
	send(message: Uint8Array): boolean {
		return this.begin() && this.stream.write(framed(message));
	}

	/** Ends the call; without a status, it has succeeded. */
	end(status?: GrpcStatus): void {
		if (!this.#isOpen) return;
		const { stream } = this;
		const trailers = trailersOf(status);
		if (stream.headersSent) {
			stream.on('wantTrailers', () => stream.sendTrailers(trailers)).end();
			return;
		}
		// "Trailers-Only": clients never retry a call once they have seen headers without a status.
		const list = [...this.#responseHeaders(), ...Object.entries(trailers).flat()];
		stream.respond(list, { endStream: true });
	}

	get #isOpen(): boolean {
		const { closed, destroyed, writableEnded } = this.stream;
		return !(closed || destroyed || writableEnded);
	}

	#rulesOf(bytesMax: number): FrameRules {
		const { acceptsGzip = false } = this.#options;
		return { bytesMax, allowsGzip: acceptsGzip && this.headers['grpc-encoding'] === 'gzip' };
	}

	/** Names and values in turn, which Node.js sends without copying them. */
	#responseHeaders(): string[] {
		const { metadata, acceptsGzip } = this.#options;
		return (acceptsGzip ? headersWithGzip : plainHeaders).concat(metadata?.() ?? []);
	}
}
