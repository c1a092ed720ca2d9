import type { IncomingHttpHeaders } from 'node:http';
import { type Duplex, Readable } from 'node:stream';
import { type Effect, type ErrorCode, FlotillaError, isFlotillaError } from 'flotilla';
import type { Timer } from 'flotilla/engine';
import type { Dispatcher } from 'undici';
import { drained } from '../drained.ts';
import { endToEndHeaders, writableHeaders } from '../header-filter.ts';
import { tooLarge } from '../rejections.ts';
import { hasBody } from '../request-head.ts';
import type { Forwarding } from './forwarding.ts';
import type { Upstreams } from './upstreams.ts';
import { acceptsHandshake, tunnel } from './web-socket.ts';

interface Target {
	readonly origin: string;
	/** How long the server may take until its response begins, from now or from the last chunk of the body. */
	readonly timeoutMs: number;
	/** How long to wait for a connection; as long as for the response by default. */
	readonly connectMs: number | undefined;
	/** Whether another origin could get the request, even after its body was sent here. */
	readonly mayResend: () => boolean;
}

const SMALL_BYTES = 16_384;

/** The errors by which undici rejects a request itself. They say nothing about the target. */
const INVALID_REQUEST = /^UND_ERR_(?:INVALID_ARG|NOT_SUPPORTED|REQ_CONTENT_LENGTH_MISMATCH)$/;

/** One attempt to get a response from an upstream server. Passes it on as it arrives, as fast as the client reads. */
export class Attempt implements Dispatcher.DispatchHandler {
	readonly #forwarding: Forwarding;
	readonly #upstreams: Upstreams;
	readonly #target: Target;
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

	constructor(forwarding: Forwarding, upstreams: Upstreams, target: Target) {
		this.#forwarding = forwarding;
		this.#upstreams = upstreams;
		this.#target = target;
	}

	/** Resolves when the response begins. Throws like `Forwarder.forward`. */
	send(dispatcher: Dispatcher): Promise<void> {
		const { response, head } = this.#forwarding;
		const { origin, connectMs } = this.#target;
		if (response.destroyed) throw cancelled();
		if (!this.#upstreams.beginWaiting(origin)) {
			throw this.#failed('FLOTILLA_OVERLOADED', 'has too many requests that wait for a connection');
		}
		this.#restartTimer();
		if (connectMs !== undefined) {
			this.#connectTimer = this.#upstreams.options.clock.setTimer(connectMs, () =>
				this.#stop(this.#unreachable(`no connection within ${connectMs} ms`)),
			);
		}
		response.on('close', this.#onClose);
		const { method, path, headers, upgrade } = head;
		dispatcher.dispatch({ method, path, headers, upgrade, origin, body: this.#body() }, this);
		return this.#response.promise;
	}

	readonly #onClose = (): void => {
		if (!this.#hasEnded) this.#stop(cancelled());
	};

	#body(): Buffer | Readable | null {
		const { request, body, tap } = this.#forwarding;
		if (body !== undefined || !hasBody(request)) return body ?? null;
		const chunks = this.#chunks();
		const stream = Readable.from(tap?.(chunks) ?? chunks, { objectMode: false });
		// `onResponseError` gets the error of a request in flight; afterwards it does not matter.
		return stream.on('error', () => {});
	}

	async *#chunks(): AsyncGenerator<Buffer> {
		// undici begins to read even for a failed attempt, whose body belongs to the next one.
		if (this.#failure !== undefined) throw this.#failure;
		const { request, bodyBytes } = this.#forwarding;
		let bytes = 0;
		try {
			// A destroyed request could not get a response.
			for await (const chunk of request.iterator({ destroyOnReturn: false })) {
				bytes += chunk.length;
				// The server has seen a part of it.
				if (bodyBytes && bytes > bodyBytes.max) throw tooLarge(bodyBytes, 'bytes', 'unknown');
				this.#restartTimer();
				yield chunk;
			}
		} finally {
			// Many clients read an early response only after they have sent their whole body.
			request.resume();
		}
	}

	onRequestStart(controller: Dispatcher.DispatchController): void {
		this.#stopWaiting();
		this.#connectTimer?.cancel();
		// A connection to another proxy does not prove that its server is back.
		if (this.#forwarding.isUnreachable === undefined) this.#upstreams.reached(this.#target.origin);
		this.#controller = controller;
		if (this.#failure !== undefined) controller.abort(this.#failure);
	}

	onRequestUpgrade(
		_controller: unknown,
		status: number,
		headers: IncomingHttpHeaders,
		service: Duplex,
	): void {
		const { request, response } = this.#forwarding;
		const { stallMs, tunnelIdleMs = stallMs } = this.#upstreams.options;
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
		tunnel(request.socket, service, tunnelIdleMs);
	}

	onResponseStart(_controller: unknown, status: number, headers: IncomingHttpHeaders): void {
		// 103 Early Hints and the like are about this connection.
		if (status < 200 || this.#failsOver(headers)) return;
		this.#begin(status, headers);
		// Usually the whole response is there by then: one write is cheaper than one for each part.
		void this.#upstreams.afterReads().then(() => {
			const { response } = this.#forwarding;
			if (this.#hasWritten || response.destroyed) return;
			// node:http joins a string, but no buffer, with the headers.
			if (this.#hasEnded) response.end(this.#first?.toString('latin1') ?? '', 'latin1');
			else {
				response.flushHeaders();
				this.#writeFirst();
			}
		});
	}

	/** Ends the attempt if another proxy reports an unreachable server, unless its report is the best response left. */
	#failsOver(headers: IncomingHttpHeaders): boolean {
		const { isUnreachable } = this.#forwarding;
		if (isUnreachable === undefined) return false;
		if (!isUnreachable(headers)) {
			this.#upstreams.reached(this.#target.origin);
			return false;
		}
		const error = this.#unreachable('the server behind its proxy is unavailable');
		if (!this.#target.mayResend()) return false;
		this.#stop(error);
		return true;
	}

	#begin(status: number, given: IncomingHttpHeaders): void {
		const { response, responseHeaders, onResponse } = this.#forwarding;
		const headers = responseHeaders(endToEndHeaders(given), this.#target.origin);
		response.writeHead(status, writableHeaders(headers));
		onResponse?.(headers);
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
		const { response } = this.#forwarding;
		const { clock, stallMs } = this.#upstreams.options;
		if (response.write(chunk)) return;
		controller.pause();
		void drained(response, clock, stallMs).then(() => controller.resume());
	}

	onResponseEnd(): void {
		this.#hasEnded = true;
		if (this.#hasWritten) this.#forwarding.response.end();
	}

	#writeFirst(): void {
		this.#hasWritten = true;
		if (this.#first !== undefined) this.#forwarding.response.write(this.#first);
		this.#first = undefined;
	}

	onResponseError(_controller: unknown, cause: Error): void {
		this.#stopWaiting();
		this.#settle();
		const { response, onBroken } = this.#forwarding;
		const error = this.#failure ?? this.#failureOf(cause);
		if (!this.#hasBegun) {
			this.#reject(error);
			return;
		}
		if (response.destroyed) return;
		onBroken?.(`${this.#target.origin}: ${cause.message}`);
		// The client must not take a part for the whole.
		response.destroy();
	}

	#failureOf(cause: Error): Error {
		if (isFlotillaError(cause)) return cause;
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
		this.#upstreams.unreachable(this.#target.origin, reason);
		return this.#failed('FLOTILLA_UPSTREAM_FAILED', `cannot be reached: ${reason}`, 'none');
	}

	#stopWaiting(): void {
		if (this.#isWaiting) this.#upstreams.endWaiting(this.#target.origin);
		this.#isWaiting = false;
	}

	#settle(): void {
		this.#isSettled = true;
		this.#connectTimer?.cancel();
		this.#timer?.cancel();
	}

	#restartTimer(): void {
		if (this.#isSettled) return;
		const { timeoutMs } = this.#target;
		this.#timer?.cancel();
		this.#timer = this.#upstreams.options.clock.setTimer(timeoutMs, () => {
			const reason = `did not respond within ${timeoutMs} ms`;
			this.#stop(this.#failed('FLOTILLA_DEADLINE_EXCEEDED', reason));
		});
	}

	#failed(
		code: ErrorCode,
		reason: string,
		effect: Effect = this.#controller === undefined ? 'none' : 'unknown',
	): FlotillaError {
		return new FlotillaError(code, `${this.#target.origin} ${reason}.`, { effect });
	}

	/** Ends the request, also while it waits for a connection. */
	#stop(error: Error): void {
		this.#settle();
		this.#reject(error);
		this.#controller?.abort(error);
	}

	#reject(error: Error): void {
		this.#failure = error;
		this.#forwarding.response.off('close', this.#onClose);
		this.#response.reject(error);
	}
}

function cancelled(): FlotillaError {
	return new FlotillaError('FLOTILLA_CANCELLED', 'The client left.');
}
