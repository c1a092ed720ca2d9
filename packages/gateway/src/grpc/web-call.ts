import { type Bound, unsupported } from '@flotilla/http';
import { FRAME_HEAD_BYTES, framed, type GrpcStatus, onlyFrame } from '@flotilla/http/grpc';
import type { LastingParts } from '../handler-parts.ts';
import type { RequestContext, ResponseHeaders } from '../request-context.ts';
import { streamHeaders } from '../responses/stream-headers.ts';
import { TurnWriter } from '../responses/turn-writer.ts';
import { connectErrorOf } from './problem-status.ts';
import { decompressed } from './request-message.ts';
import { fromBase64, type WebProtocol } from './web-protocols.ts';

/** The server side of one call in Connect or gRPC-Web. */
export class WebCall {
	readonly context: RequestContext;
	readonly protocol: WebProtocol;
	readonly #parts: LastingParts;
	#writer: TurnWriter | undefined;

	constructor(context: RequestContext, protocol: WebProtocol, parts: LastingParts) {
		this.context = context;
		this.protocol = protocol;
		this.#parts = parts;
	}

	/**
	 * Receives the only message, and decompresses it.
	 *
	 * @throws {FlotillaError} As `receiveMessage`.
	 */
	async receive(bytes: Bound): Promise<Buffer> {
		const { context, protocol } = this;
		const { bodies } = this.#parts;
		const encoding = context.request.headers[protocol.encodingHeader] ?? 'identity';
		const allowsGzip = encoding === 'gzip';
		if (!allowsGzip && encoding !== 'identity')
			unsupported('The request is compressed, but not with gzip.');
		const isFramed = protocol.lastFrame !== undefined;
		const bodyBytes = bytes.max + (isFramed ? FRAME_HEAD_BYTES : 0);
		const body = protocol.isText
			? fromBase64(await bodies.receive(context, { ...bytes, max: 4 * Math.ceil(bodyBytes / 3) }))
			: await bodies.receive(context, { ...bytes, max: bodyBytes });
		const { message, isGzipped } = isFramed
			? onlyFrame(body, { bytesMax: bytes.max, allowsGzip })
			: { message: body, isGzipped: allowsGzip && body.length > 0 };
		return isGzipped ? decompressed(message, context, { bodies, bytes }) : message;
	}

	/** Sends the whole response of a unary call. */
	respond(message: Uint8Array): void {
		const last = this.protocol.lastFrame?.(undefined);
		const body =
			last === undefined ? message : this.#encoded(Buffer.concat([framed(message), last]));
		this.context.respond(200, this.#headers(), body);
	}

	/** Sends the headers of a stream. */
	begin(): void {
		const { context } = this;
		context.writeHead(200, context.headerList({ ...this.#headers(), ...streamHeaders }));
		context.response.flushHeaders();
	}

	/** Sends a message of a stream. Returns whether the client takes more. */
	async send(message: Uint8Array): Promise<boolean> {
		const { response, unsent } = this.context;
		const { fleet, limits } = this.#parts;
		if (response.destroyed) return false;
		this.#writer ??= new TurnWriter(response);
		return (
			this.#writer.write(this.#encoded(framed(message))) ||
			unsent.drained(fleet.host.clock, limits.stallTimeoutMs)
		);
	}

	/** Ends a stream that has begun; without a status, it has succeeded. */
	end(status?: GrpcStatus): void {
		const last = this.protocol.lastFrame?.(status);
		this.#writer?.flush();
		if (!this.context.response.destroyed) this.context.response.end(last && this.#encoded(last));
	}

	/** Reports an error. Never throws. */
	fail(status: GrpcStatus): void {
		const { context, protocol } = this;
		if (context.response.headersSent) {
			this.end(status);
			return;
		}
		const headers = this.#headers();
		if (status.retryAfterMs !== undefined)
			headers['retry-after'] = String(Math.ceil(status.retryAfterMs / 1_000));
		try {
			if (protocol.lastFrame === undefined) {
				const { body, httpStatus } = connectErrorOf(status);
				context.respond(
					httpStatus,
					{ ...headers, 'content-type': 'application/json' },
					JSON.stringify(body),
				);
			} else context.respond(200, headers, this.#encoded(protocol.lastFrame(status)));
		} catch {
			// The client has no room for it.
			context.response.destroy();
		}
	}

	#headers(): ResponseHeaders {
		return { 'content-type': this.protocol.contentType, 'cache-control': 'no-store' };
	}

	#encoded(frames: Buffer): Buffer | string {
		return this.protocol.isText ? frames.toString('base64') : frames;
	}
}
