import type { IncomingHttpHeaders } from 'node:http';
import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { GrpcCall, type GrpcStatus } from '@flotilla/http/grpc';
import type { Clock } from 'flotilla/engine';
import type { Incoming, Outgoing } from '../exchange.ts';
import { dropRest } from '../http2/drop-rest.ts';
import type { RequestStream } from '../http2/request-stream.ts';

/**
 * A gRPC call as the request and the response of a `RequestContext`. It passes everything on to the core stream of
 * node:http2, whose compatibility layer would add two streams and a dozen listeners to each call.
 */
export class GrpcExchange implements Incoming, Outgoing {
	readonly method = 'POST';
	readonly httpVersion = '2.0';
	readonly httpVersionMajor = 2;
	readonly url: string;
	readonly headers: IncomingHttpHeaders;
	readonly rawHeaders: string[];
	readonly socket: Socket;
	readonly statusCode = 200;
	readonly hasTrailers = true;
	readonly call: GrpcCall;
	readonly #stream: ServerHttp2Stream;
	readonly #clock: Clock;
	#head: readonly string[] = [];
	#moreHeaders: Record<string, string> | undefined;
	#hasEnded = false;

	constructor({ stream, headers, rawHeaders, socket }: RequestStream, clock: Clock) {
		this.url = headers[':path'] ?? '';
		this.headers = headers;
		this.rawHeaders = rawHeaders;
		this.socket = socket;
		this.#stream = stream;
		this.#clock = clock;
		this.call = new GrpcCall(stream, headers, {
			acceptsGzip: true,
			metadata: () => this.#metadata(),
		});
	}

	get aborted(): boolean {
		return this.#hasEnded || this.#stream.closed || this.#stream.destroyed;
	}

	get headersSent(): boolean {
		return this.#stream.headersSent;
	}

	get writableLength(): number {
		return this.#stream.writableLength;
	}

	get writableEnded(): boolean {
		return this.#hasEnded;
	}

	get writableFinished(): boolean {
		// A cancelled stream calls itself finished.
		const { writableFinished, aborted, rstCode } = this.#stream;
		return this.#hasEnded && writableFinished && !aborted && rstCode === constants.NGHTTP2_NO_ERROR;
	}

	get destroyed(): boolean {
		return this.#stream.destroyed;
	}

	on(event: string, listener: (value: never) => void): void {
		this.#stream.on(event, listener as () => void);
	}

	off(event: string, listener: (value: never) => void): void {
		this.#stream.off(event, listener as () => void);
	}

	setHeader(name: string, value: string): void {
		// HTTP/2 does not have it.
		if (name !== 'connection') this.#moreHeaders = { ...this.#moreHeaders, [name]: value };
	}

	/** Keeps the headers for the first message, or for the status if that comes first. */
	writeHead(_status: number, headers: string[]): void {
		this.#head = headers;
	}

	/** Ends the call with success, after this message if there is one. */
	end(message?: Uint8Array): void {
		if (message !== undefined) this.call.send(message);
		this.endWith(undefined);
	}

	endWith(status: GrpcStatus | undefined): void {
		const stream = this.#stream;
		this.#hasEnded = true;
		this.call.end(status);
		if (stream.readableEnded || stream.destroyed) return;
		stream.resume().once('finish', () => dropRest(stream, stream, this.#clock));
	}

	setTimeout(timeoutMs: number): void {
		this.#stream.setTimeout(timeoutMs, () => this.#stream.close(constants.NGHTTP2_CANCEL));
	}

	destroy(): void {
		this.#stream.destroy();
	}

	#metadata(): readonly string[] {
		const more = this.#moreHeaders;
		return more === undefined ? this.#head : [...this.#head, ...Object.entries(more).flat()];
	}
}
