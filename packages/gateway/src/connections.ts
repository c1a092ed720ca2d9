import type { Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Budget } from '@flotilla/http';
import type { Clock } from 'flotilla/engine';
import { BackgroundTask } from 'flotilla/feature';
import { type AdmissionControl, InFlight, RateLimiter } from 'flotilla/internal';
import type { Fleet } from 'flotilla/run';
import type { ClientAddresses } from './client-address.ts';
import type { Outgoing } from './exchange.ts';
import type { GatewayTls } from './gateway-tls.ts';
import { Http2Sessions } from './http2/http2-sessions.ts';
import { detectProtocol } from './http2/preface.ts';
import type { RequestStream } from './http2/request-stream.ts';
import { fixedLimits, type GatewayLimits } from './limits.ts';
import { linger } from './linger.ts';

interface ConnectionsParts {
	readonly fleet: Fleet;
	readonly admission: AdmissionControl;
	readonly limits: GatewayLimits;
	readonly addressOf: ClientAddresses['ofConnection'];
	readonly tls: GatewayTls | undefined;
	readonly takeStream: (request: RequestStream) => boolean;
}

/** The connections of a gateway and their requests in progress, for a graceful end. */
export class Connections {
	readonly #server: Server;
	readonly #http2: Http2Sessions;
	readonly #fleet: Fleet;
	readonly #admission: AdmissionControl;
	readonly #clock: Clock;
	readonly #addressOf: ClientAddresses['ofConnection'];
	readonly #budget: Budget;
	readonly #warnings = new RateLimiter({ count: 1, periodMs: 60_000 });
	readonly #sockets = new Set<Socket>();
	/** The same connections after their handshake, if the gateway encrypts them. */
	readonly #secured = new Set<Socket>();
	readonly #tls: GatewayTls | undefined;
	readonly #inFlight = new InFlight<Outgoing>();
	/** The number of pipelined requests that wait on each connection. */
	readonly #queued = new WeakMap<Socket, { count: number }>();
	readonly #limits: GatewayLimits;
	/** Responses that were ready at the last check, and not read. */
	#unread = new Set<Outgoing>();
	readonly #stallCheck: BackgroundTask;
	#draining = false;
	/** The number of connections since the start. */
	#accepted = 0;
	#changed: (() => void) | undefined;

	constructor(
		server: Server,
		{ fleet, admission, limits, addressOf, tls, takeStream }: ConnectionsParts,
	) {
		this.#server = server;
		this.#fleet = fleet;
		this.#admission = admission;
		this.#clock = fleet.host.clock;
		this.#addressOf = addressOf;
		this.#budget = new Budget(limits.connections, { shareMax: limits.connectionsPerAddress });
		this.#limits = limits;
		this.#http2 = new Http2Sessions(server, this.#clock, {
			...limits,
			connectionMs: tls?.connectionMs,
			addressOf,
			takeStream,
		});
		this.#tls = tls;
		tls?.onSecured((socket) => {
			this.#secured.add(socket);
			socket.once('close', () => this.#secured.delete(socket));
			if (socket.alpnProtocol === 'h2') this.#http2.accept(socket);
			else this.#server.emit('connection', socket);
		});
		const intervalMs = limits.stallTimeoutMs / 2;
		this.#stallCheck = new BackgroundTask({
			clock: this.#clock,
			intervalMs,
			run: () => this.#limitStalls(),
		});
		this.#stallCheck.start(intervalMs);
	}

	/**
	 * Waits for connections that clients have opened already: Node.js accepts one in each turn of its event loop.
	 * Clients that keep connecting cannot delay the end for long.
	 */
	async acceptWaiting(): Promise<void> {
		if (this.#limits.idleLingerMs === 0) return;
		const { acceptLingerMs, acceptLingerMaxMs, acceptDelayMs } = fixedLimits;
		let before = -1;
		for (let waitedMs = 0; waitedMs < acceptLingerMaxMs; waitedMs += acceptDelayMs) {
			if (waitedMs >= acceptLingerMs && this.#accepted === before) return;
			before = this.#accepted;
			await new Promise<void>((resolve) => this.#clock.setTimer(acceptDelayMs, resolve));
		}
	}

	/** Registers a connection and hands it to the server, or closes it when its address has too many. */
	accept(socket: Socket): void {
		this.#accepted++;
		this.#admission.connectionAccepted();
		const address = this.#addressOf(socket);
		const claim = address === undefined ? undefined : this.#budget.take({ address }, 1);
		if (address !== undefined && claim === undefined) {
			socket.destroy();
			this.#warn(address);
			return;
		}
		this.#sockets.add(socket);
		socket.once('close', () => {
			this.#sockets.delete(socket);
			claim?.release();
			this.#changed?.();
		});
		if (this.#tls === undefined) this.#acceptClearText(socket);
		else this.#tls.accept(socket);
	}

	/** Hands a connection to the server of the protocol that its client speaks. */
	#acceptClearText(socket: Socket): void {
		const ignore = (): void => {};
		socket.on('error', ignore);
		const timer = this.#clock.setTimer(this.#limits.headersTimeoutMs, () => {
			this.#server.emit('clientError', { code: 'ERR_HTTP_REQUEST_TIMEOUT' }, socket);
		});
		const stop = (): void => timer.cancel();
		socket.once('close', stop);
		detectProtocol(socket, (isHttp2) => {
			stop();
			socket.off('close', stop);
			socket.off('error', ignore);
			if (isHttp2) this.#http2.accept(socket);
			else {
				this.#server.emit('connection', socket);
				socket.resume();
			}
		});
	}

	/**
	 * Serves a pipelined request after the earlier responses on its connection, or never. Otherwise one connection
	 * could begin any number of calls, also behind a request that has ended it.
	 */
	queue(response: ServerResponse, serve: () => void): void {
		const { socket } = response.req;
		const queued = this.#queued.get(socket) ?? { count: 0 };
		this.#queued.set(socket, queued);
		if (++queued.count >= fixedLimits.requestsPerConnection) socket.destroy();
		response.once('socket', () => {
			queued.count--;
			// The previous response ended in the async context of the previous request.
			if (socket.writable) this.#clock.detach(serve);
		});
	}

	/** Counts a request until `ended`. */
	began(response: Outgoing): void {
		if (this.#draining) response.setHeader('connection', 'close');
		this.#inFlight.add(response);
	}

	/** Called when a response has ended, complete or not. */
	ended(response: Outgoing): void {
		this.#inFlight.delete(response);
		this.#changed?.();
	}

	/** Sends `Connection: close` with every response from now on, including those in progress. */
	beginDraining(): void {
		this.#draining = true;
		this.#http2.beginDraining();
		for (const response of this.#inFlight.values()) {
			if (!response.headersSent) response.setHeader('connection', 'close');
		}
	}

	/**
	 * Waits for the responses to all requests that have arrived or are on their way on an open connection.
	 * Closes connections as they become idle, and the rest after `timeoutMs`.
	 */
	async drain(timeoutMs: number): Promise<void> {
		const over = Promise.withResolvers<void>();
		const endWhenEmpty = (): void => {
			if (this.#sockets.size === 0) over.resolve();
		};
		this.#changed = endWhenEmpty;
		const timer = this.#clock.setTimer(timeoutMs, over.resolve);
		// A request may be on its way on a connection that is idle here.
		const lingering = linger(this.#clock, Math.min(this.#limits.idleLingerMs, timeoutMs), () => {
			this.#changed = () => {
				endWhenEmpty();
				this.#closeSilentSoon();
			};
			this.#http2.close();
			this.#closeSilentSoon();
		});
		endWhenEmpty();
		await over.promise;
		timer.cancel();
		lingering.cancel();
		this.#stallCheck.stop();
		this.#changed = undefined;
		for (const socket of this.#sockets) socket.destroy();
	}

	/** Waits for the responses in progress, and cuts off the rest after `timeoutMs`. Leaves idle connections to their server. */
	async drainRequests(timeoutMs: number): Promise<void> {
		const over = Promise.withResolvers<void>();
		const timer = this.#clock.setTimer(timeoutMs, over.resolve);
		this.#changed = () => {
			if (this.#inFlight.size === 0) over.resolve();
		};
		this.#changed();
		await over.promise;
		timer.cancel();
		this.#stallCheck.stop();
		for (const response of this.#inFlight.values()) response.destroy();
	}

	#warn(address: string): void {
		if (this.#warnings.take(address, this.#clock.monotonicMs()) > 0) return;
		this.#fleet.telemetry.log(
			'warn',
			'an address has too many connections; further ones are closed',
			{
				client_address: address,
				remedy: "if it is a proxy, name it in the option 'trustedProxies'",
			},
		);
	}

	/**
	 * Limits the time for connections whose response is ready and unread. The time starts again with each part
	 * that is read. Calls in progress are not affected.
	 */
	#limitStalls(): void {
		const unread = new Set<Outgoing>();
		for (const response of this.#inFlight.values()) {
			if (!response.writableEnded) continue;
			unread.add(response);
			if (this.#unread.has(response)) continue;
			response.setTimeout(this.#limits.stallTimeoutMs);
		}
		this.#unread = unread;
	}

	/** Runs in a later turn, because data that has arrived must be read first. */
	#closeSilentSoon(): void {
		this.#clock.defer(() => this.#closeSilent());
	}

	#closeSilent(): void {
		// Ignores connections that have received a part of a request, and those that the server has not been given yet.
		this.#server.closeIdleConnections();
		for (const socket of [...this.#sockets, ...this.#secured]) {
			if (socket.bytesRead === 0) socket.destroy();
		}
	}
}
