import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { drained, tooLarge } from '@flotilla/http';
import { type ErrorCode, FlotillaError } from 'flotilla';
import type { Clock, Timer } from 'flotilla/engine';
import type { Dispatcher } from 'undici';
import type { LastingParts } from '../handler-parts.ts';
import type { RequestContext } from '../request-context.ts';
import { acceptsHandshake, tunnel } from './web-socket.ts';

/** A request for a foreign service. */
export interface ForwardedRequest {
	readonly method: string;
	/** With its query. */
	readonly path: string;
	readonly headers: Record<string, string | string[]>;
	readonly upgrade: 'websocket' | null;
}

interface ForwardingParts extends Pick<LastingParts, 'limits' | 'upstreams'> {
	readonly clock: Clock;
	readonly context: RequestContext;
	/** The target, for the log. */
	readonly origin: string;
	/** How long the service may take until its response begins, from now or from the last part of the body. */
	readonly timeoutMs: number;
	/** How long to wait for a connection; as long as for the response by default. */
	readonly connectMs: number | undefined;
	/** Called once, before anything is written to the response. */
	readonly respond: (status: number, headers: IncomingHttpHeaders) => void;
}

const SMALL_BYTES = 16_384;

/** The errors by which undici rejects a request itself. They say nothing about the target. */
const INVALID_REQUEST = /^UND_ERR_(?:INVALID_ARG|NOT_SUPPORTED|REQ_CONTENT_LENGTH_MISMATCH)$/;

/** One try to get a response from a foreign service. Passes it on as it arrives, as fast as the client reads. */
export class Forwarding implements Dispatcher.DispatchHandler {
	readonly #parts: ForwardingParts;
	readonly #response = Promise.withResolvers<void>();
	#controller: Dispatcher.DispatchController | undefined;
	#timer: Timer | undefined;
	#connectTimer: Timer | undefined;
	#hasBegun = false;
	/** A small part at the beginning of the body, which may be all of it. */
	#first: Buffer | undefined;
	#hasWritten = false;
	#hasEnded = false;
	#isWaiting = true;
	/** Whether the response has begun, or never will. */
	#isSettled = false;
	#failure: Error | undefined;

	/** @throws {FlotillaError} `FLOTILLA_OVERLOADED`: too many requests wait for the target. `FLOTILLA_CANCELLED` */
	constructor(parts: ForwardingParts) {
		this.#parts = parts;
		const { response } = parts.context;
		if (response.destroyed) throw cancelled();
		if (!parts.upstreams.waiting.take(parts.origin)) {
			throw this.#failed('FLOTILLA_OVERLOADED', 'has too many requests that wait for a connection');
		}
		this.#waitAnew();
		const { clock, connectMs } = parts;
		if (connectMs !== undefined) {
			this.#connectTimer = clock.setTimer(connectMs, () =>
				this.#stop(this.#unreachable(`no connection within ${connectMs} ms`)),
			);
		}
		response.on('close', this.#onClose);
	}

	readonly #onClose = (): void => {
		if (!this.#hasEnded) this.#stop(cancelled());
	};

	/**
	 * Resolves when the response begins, or when the client has left.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UPSTREAM_FAILED`, `FLOTILLA_DEADLINE_EXCEEDED`, `FLOTILLA_BODY_TOO_LARGE`
	 */
	get begun(): Promise<void> {
		return this.#response.promise;
	}

	/** The body of the request, as it arrives. */
	async *bodyOf(request: IncomingMessage, bytesMax: number): AsyncGenerator<Buffer> {
		// undici begins to read even for a try that has failed, whose body belongs to the next one.
		if (this.#failure !== undefined) throw this.#failure;
		let bytes = 0;
		// A destroyed request could not be answered any more.
		for await (const chunk of request.iterator({ destroyOnReturn: false })) {
			bytes += chunk.length;
			// The service has seen a part of it.
			if (bytes > bytesMax) throw tooLarge(bytesMax, 'unknown');
			this.#waitAnew();
			yield chunk;
		}
	}

	onRequestStart(controller: Dispatcher.DispatchController): void {
		this.#stopWaiting();
		this.#connectTimer?.cancel();
		this.#parts.upstreams.reached(this.#parts.origin);
		this.#controller = controller;
		if (this.#failure !== undefined) controller.abort(this.#failure);
	}

	onRequestUpgrade(
		_controller: unknown,
		status: number,
		headers: IncomingHttpHeaders,
		service: Duplex,
	): void {
		const {
			context: { request, response },
			limits,
		} = this.#parts;
		this.#hasEnded = true;
		service.on('error', () => {});
		if (!acceptsHandshake(request.headers, headers)) {
			service.destroy();
			this.#stop(
				this.#failed(
					'FLOTILLA_UPSTREAM_FAILED',
					'switched protocols without the handshake of a WebSocket',
				),
			);
			return;
		}
		response.setHeader('connection', 'upgrade').setHeader('upgrade', 'websocket');
		this.#begin(status, headers);
		response.flushHeaders();
		tunnel(request.socket, service, limits.keepAliveTimeoutMs);
	}

	onResponseStart(_controller: unknown, status: number, headers: IncomingHttpHeaders): void {
		// 103 Early Hints and the like are about this connection.
		if (status < 200) return;
		this.#begin(status, headers);
		// Usually the whole response is there by then: one write is cheaper than one for each part.
		void this.#parts.upstreams.afterReads().then(() => {
			const { response } = this.#parts.context;
			if (this.#hasWritten || response.destroyed) return;
			// node:http joins a text, but no buffer, with the headers.
			if (this.#hasEnded) response.end(this.#first?.toString('latin1') ?? '', 'latin1');
			else {
				response.flushHeaders();
				this.#writeFirst();
			}
		});
	}

	#begin(status: number, headers: IncomingHttpHeaders): void {
		this.#parts.respond(status, headers);
		this.#hasBegun = true;
		this.#settle();
		this.#response.resolve();
	}

	onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
		if (!this.#hasWritten && this.#first === undefined && chunk.length <= SMALL_BYTES) {
			this.#first = chunk;
			return;
		}
		this.#writeFirst();
		const { context, clock, limits } = this.#parts;
		if (context.response.write(chunk)) return;
		controller.pause();
		void drained(context.response, clock, limits.stallTimeoutMs).then(() => controller.resume());
	}

	onResponseEnd(): void {
		this.#hasEnded = true;
		if (this.#hasWritten) this.#parts.context.response.end();
	}

	#writeFirst(): void {
		this.#hasWritten = true;
		if (this.#first !== undefined) this.#parts.context.response.write(this.#first);
		this.#first = undefined;
	}

	onResponseError(_controller: unknown, cause: Error): void {
		this.#stopWaiting();
		this.#settle();
		const { context, origin } = this.#parts;
		const error = this.#failure ?? this.#failureOf(cause);
		if (!this.#hasBegun) {
			this.#reject(error);
			return;
		}
		if (context.response.destroyed) return;
		context.problemCode = 'FLOTILLA_UPSTREAM_FAILED';
		context.hiddenCause = `${origin}: ${cause.message}`;
		// The client must not take a part for the whole.
		context.response.destroy();
	}

	#failureOf(cause: Error): Error {
		if (cause instanceof FlotillaError) return cause;
		if (this.#controller !== undefined) {
			return this.#failed(
				'FLOTILLA_UPSTREAM_FAILED',
				`broke off before it responded: ${cause.message}`,
			);
		}
		if (INVALID_REQUEST.test(String((cause as NodeJS.ErrnoException).code))) {
			return this.#failed(
				'FLOTILLA_UPSTREAM_FAILED',
				`cannot be sent this request: ${cause.message}`,
			);
		}
		return this.#unreachable(cause.message);
	}

	#unreachable(reason: string): FlotillaError {
		this.#parts.upstreams.unreachable(this.#parts.origin, reason);
		return this.#failed('FLOTILLA_UPSTREAM_FAILED', `cannot be reached: ${reason}`);
	}

	#stopWaiting(): void {
		if (this.#isWaiting) this.#parts.upstreams.waiting.release(this.#parts.origin);
		this.#isWaiting = false;
	}

	#settle(): void {
		this.#isSettled = true;
		this.#connectTimer?.cancel();
		this.#timer?.cancel();
	}

	#waitAnew(): void {
		if (this.#isSettled) return;
		const { clock, timeoutMs } = this.#parts;
		this.#timer?.cancel();
		this.#timer = clock.setTimer(timeoutMs, () => {
			const reason = `did not respond within ${timeoutMs} ms`;
			this.#stop(this.#failed('FLOTILLA_DEADLINE_EXCEEDED', reason));
		});
	}

	#failed(code: ErrorCode, reason: string): FlotillaError {
		const { context, origin } = this.#parts;
		const message = `${origin} ${reason}.`;
		// The response does not tell what stands behind the gateway.
		context.hiddenCause = message;
		const effect = this.#controller === undefined ? 'none' : 'unknown';
		return new FlotillaError(code, message, { effect });
	}

	/** Ends the request, also while it waits for a connection. */
	#stop(error: Error): void {
		this.#settle();
		this.#reject(error);
		this.#controller?.abort(error);
	}

	#reject(error: Error): void {
		this.#failure = error;
		this.#parts.context.response.off('close', this.#onClose);
		this.#response.reject(error);
	}
}

function cancelled(): FlotillaError {
	return new FlotillaError('FLOTILLA_CANCELLED', 'The client left.');
}
