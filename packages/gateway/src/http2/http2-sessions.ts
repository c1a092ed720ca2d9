import { randomInt } from 'node:crypto';
import type { Server } from 'node:http';
import {
	constants,
	createServer,
	type Http2Server,
	Http2ServerRequest,
	Http2ServerResponse,
	type Http2Session,
	type IncomingHttpHeaders,
	type ServerHttp2Session,
	type ServerHttp2Stream,
} from 'node:http2';
import type { Socket } from 'node:net';
import { Budget } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import type { Clock, Timer } from 'flotilla/engine';
import { RateLimiter } from 'flotilla/internal';
import type { ClientAddresses } from '../client-address.ts';
import { fixedLimits, type GatewayLimits } from '../limits.ts';
import { dropRest } from './drop-rest.ts';
import type { RequestStream } from './request-stream.ts';

/** A connection takes new requests for at most `connectionMs`, or forever. */
type SessionLimits = GatewayLimits & {
	readonly connectionMs?: number | undefined;
	readonly addressOf?: ClientAddresses['ofConnection'];
	/** Gets each request first, and returns whether it serves it. */
	readonly takeStream?: (request: RequestStream) => boolean;
};

const PING_FRAME_BYTES = 17;
const ignore = (): void => {};

/**
 * The HTTP/2 connections of a gateway. Except for gRPC calls, their requests become requests of its HTTP/1.1 server, so
 * that both have the same routes, rules and responses.
 */
export class Http2Sessions {
	readonly #server: Http2Server;
	readonly #target: Server;
	readonly #clock: Clock;
	readonly #limits: SessionLimits;
	/** With the address of their client, unless it is a proxy. */
	readonly #open = new Map<Http2Session, string | undefined>();
	readonly #requests: Budget;

	/** @param target Receives the requests, as the events of node:http. */
	constructor(target: Server, clock: Clock, limits: SessionLimits) {
		this.#target = target;
		this.#clock = clock;
		this.#limits = limits;
		this.#requests = new Budget(limits.http2Requests);
		this.#server = createServer({
			settings: {
				maxConcurrentStreams: fixedLimits.requestsPerConnection,
				maxHeaderListSize: limits.headerBytes,
			},
			maxSessionInvalidFrames: fixedLimits.invalidFrames,
			maxSessionRejectedStreams: fixedLimits.invalidFrames,
		});
		// A client that breaks the protocol loses its connection; there is no other way to notify it.
		this.#server.on('sessionError', () => {});
	}

	/** Serves a connection that speaks HTTP/2. */
	accept(socket: Socket): void {
		// node:http2 never ends its side of a half-open connection.
		socket.allowHalfOpen = false;
		this.#server.once('session', (session) => this.#watch(session, socket));
		this.#server.emit('connection', socket);
	}

	/** Asks clients to send further requests elsewhere. New connections may still ask for health. */
	beginDraining(): void {
		for (const session of this.#open.keys()) {
			// node:http2 ignores all requests after a GOAWAY. So it names the last one that counts, and clients repeat the others.
			if (!session.closed) session.goaway();
		}
	}

	/** Rejects further requests, and closes each connection after its last response. */
	close(): void {
		for (const session of this.#open.keys()) session.close();
	}

	#watch(session: ServerHttp2Session, socket: Socket): void {
		this.#open.set(session, this.#limits.addressOf?.(socket));
		const idle = new IdleTimer(this.#clock, this.#limits.keepAliveTimeoutMs, () => {
			session.close();
			// node:http2 would wait indefinitely for the client to close its side too.
			const timer = this.#clock.setTimer(fixedLimits.rejectedBodyMs, () => socket.destroy());
			socket.once('close', () => timer.cancel());
		});
		this.#limitAge(session);
		const frames = new RateLimiter({ count: fixedLimits.controlFrames, periodMs: 10_000 });
		const count = (): void => {
			if (session.destroyed || frames.take('', this.#clock.monotonicMs()) === 0) return;
			session.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM);
			session.destroy();
		};
		session.on('remoteSettings', count);
		// Clients of gRPC measure the bandwidth with a ping whenever data arrives.
		let pingedAtBytes = 0;
		session.on('ping', () => {
			const { bytesWritten } = session.socket;
			if (bytesWritten - pingedAtBytes <= PING_FRAME_BYTES) count();
			pingedAtBytes = bytesWritten;
		});
		function onClose(this: ServerHttp2Stream): void {
			idle.ended();
			forgetListeners(this);
			if (this.rstCode !== constants.NGHTTP2_NO_ERROR) count();
		}
		session.on('stream', (stream, headers: IncomingHttpHeaders, _flags, rawHeaders: string[]) => {
			idle.began();
			// Without a listener, the error of a stream that its client resets would end the process.
			stream.on('close', onClose).on('error', ignore);
			if (!this.#admit(stream)) return;
			headers.host ??= headers[':authority'];
			const request = { stream, headers, rawHeaders, socket };
			if (!this.#limits.takeStream?.(request)) this.#serveLikeHttp1(request);
		});
		session.once('close', () => {
			idle.stop();
			this.#open.delete(session);
		});
	}

	/**
	 * Ends an old connection, if possible together with a response. The gRPC client in C reads GOAWAY late unless it
	 * waits for one, and retries a rejected call only once. The jitter keeps its connections from ending together.
	 */
	#limitAge(session: ServerHttp2Session): void {
		const { connectionMs } = this.#limits;
		if (connectionMs === undefined) return;
		const oldAtMs = this.#clock.monotonicMs() + (connectionMs * randomInt(500, 600)) / 1_000;
		session.on('stream', () => {
			if (this.#clock.monotonicMs() >= oldAtMs) session.close();
		});
		const timer = this.#clock.setTimer(connectionMs, () => session.close());
		session.once('close', () => timer.cancel());
	}

	/** Rejects a request whose address has used up its share: each one takes memory, however small it is. */
	#admit(stream: ServerHttp2Stream): boolean {
		// Cancelled in the same packet. Writing to it would throw.
		if (stream.closed || stream.destroyed) return false;
		const address = this.#open.get(stream.session as Http2Session);
		if (address === undefined) return true;
		const revoke = (): void => stream.close(constants.NGHTTP2_CANCEL);
		const claim = this.#requests.take({ address }, 1, { revoke });
		if (claim === undefined) stream.close(constants.NGHTTP2_REFUSED_STREAM);
		else stream.once('close', () => claim.release());
		return claim !== undefined;
	}

	/** Hands a request to the HTTP/1.1 server, through the compatibility layer of node:http2. */
	#serveLikeHttp1({ stream, headers, rawHeaders }: RequestStream): void {
		const request = new Http2ServerRequest(stream, headers, {}, rawHeaders);
		const response = new Response(stream);
		// Without a listener, an error of a request whose body nobody reads would end the process.
		request.on('error', ignore);
		if (request.method === 'CONNECT') {
			response.writeHead(405).end();
			return;
		}
		this.#limitBody(request, response);
		const { expect } = headers;
		const check = expect === '100-continue' ? 'checkContinue' : 'checkExpectation';
		this.#target.emit(expect === undefined ? 'request' : check, request, response);
	}

	/** Announces a body as HTTP/1.1 would, and limits the time for it. */
	#limitBody(request: Http2ServerRequest, response: Http2ServerResponse): void {
		const { headers, stream } = request;
		if (stream.endAfterHeaders) return;
		if (headers['content-length'] === undefined) headers['transfer-encoding'] = 'chunked';
		const timer = this.#clock.setTimer(this.#limits.requestTimeoutMs, () => {
			if ('isUploading' in request && request.isUploading) return;
			const message = 'The request arrived too slowly.';
			request.destroy(new FlotillaError('FLOTILLA_REQUEST_TIMEOUT', message));
		});
		request.on('end', () => timer.cancel());
		response.on('close', () => timer.cancel());
		stream.on('finish', () => {
			if (!request.complete) dropRest(request, stream, this.#clock);
		});
	}
}

/**
 * A closed stream stays in memory until the next full collection, and its listeners would keep its whole request there.
 * With a listener of `removeListener`, which node:http2 has, removing them would take a slow path.
 */
function forgetListeners(stream: ServerHttp2Stream): void {
	stream.removeAllListeners('removeListener').removeAllListeners().on('error', ignore);
}

/** A response that code for HTTP/1.1 can write. */
class Response extends Http2ServerResponse {
	static {
		// On the prototype: accessors on each response would make all of them slow.
		Object.defineProperties(Response.prototype, {
			destroyed: {
				get(this: Response) {
					return this.stream.destroyed;
				},
			},
			// A cancelled stream calls itself finished.
			writableFinished: {
				get(this: Response) {
					const { writableFinished, rstCode } = this.stream;
					return this.writableEnded && writableFinished && rstCode === constants.NGHTTP2_NO_ERROR;
				},
			},
		});
	}

	/** Cancels the stream after this time without progress. */
	override setTimeout(timeoutMs: number): void {
		super.setTimeout(timeoutMs, () => this.stream.close(constants.NGHTTP2_CANCEL));
	}

	/** Leaves out `Connection`, which HTTP/2 does not have. */
	override setHeader(name: string, value: number | string | readonly string[]): void {
		if (name.toLowerCase() !== 'connection') super.setHeader(name, value);
	}
}

/** Runs while a connection has no request, whatever else it sends. */
class IdleTimer {
	readonly #start: () => Timer;
	#timer: Timer;
	#requests = 0;

	constructor(clock: Clock, idleMs: number, expired: () => void) {
		this.#start = () => clock.setTimer(idleMs, expired);
		this.#timer = this.#start();
	}

	began(): void {
		this.#requests++;
		this.#timer.cancel();
	}

	ended(): void {
		this.#requests--;
		if (this.#requests === 0) this.#timer = this.#start();
	}

	stop(): void {
		this.#requests = Number.POSITIVE_INFINITY;
		this.#timer.cancel();
	}
}
