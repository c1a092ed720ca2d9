import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { FlotillaError } from 'flotilla';
import { inEmptyContext } from 'flotilla/internal';
import { fixedLimits, type GatewayLimits, resolveGatewayLimits } from './limits.ts';

/** The address of a gateway that starts later. */
export interface ListenOptions {
	/** 0 to 65_535; 0 lets the operating system choose. */
	readonly port: number;
	/** The address to bind. Default: `127.0.0.1`, which other machines cannot reach. */
	readonly host?: string;
	/**
	 * Whether other listeners of this user that say so, too, may bind the same address (`SO_REUSEPORT`). Linux then
	 * spreads new connections over them; macOS and Windows reject the option. Default: `false`.
	 */
	readonly isShared?: boolean;
	readonly limits?: Partial<Pick<GatewayLimits, 'connections' | 'connectionsWaiting'>>;
}

/** A bound address whose connections wait for a gateway. */
export interface GatewayListener extends AsyncDisposable {
	/** The actual address. */
	readonly address: { readonly host: string; readonly port: number };
	/** The address as a URL, without a slash at the end. */
	readonly url: string;
	/** Hands over the waiting connections and all future ones. For gateways; call it once. */
	attach(accept: (socket: Socket) => void): void;
	/** Stops listening and closes waiting connections. Those that were handed over stay open. */
	close(): Promise<void>;
}

/**
 * Binds an address before anything else starts. If the port is taken, the process has changed nothing, and
 * clients that connect early wait (up to 30 seconds) instead of getting `ECONNREFUSED`.
 *
 * @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE` or `FLOTILLA_ADDRESS_UNAVAILABLE`.
 * @example
 * await using listener = await listen({ port: 8080 });
 * await using fleet = await run(shop, { dataDir: '.flotilla/shop' });
 * await using server = await gateway(fleet, { listener });
 */
export async function listen(options: ListenOptions): Promise<GatewayListener> {
	const { port, host = '127.0.0.1' } = options;
	const limits = resolveGatewayLimits(options.limits);
	// Half-open, because a client may end its side and still read. Without delay, because responses are
	// written whole. Paused, because nothing may be read before the gateway starts.
	const server = createServer({ allowHalfOpen: true, noDelay: true, pauseOnConnect: true });
	server.maxConnections = limits.connections;
	const bound = Promise.withResolvers<void>();
	server.once('error', bound.reject);
	try {
		// Every connection, and so every request, starts in the async context of this call.
		inEmptyContext(() =>
			server.listen(
				{
					port,
					host,
					backlog: fixedLimits.acceptBacklog,
					exclusive: true,
					reusePort: options.isShared,
				},
				bound.resolve,
			),
		);
		await bound.promise;
	} catch (cause) {
		throw addressError(cause as NodeJS.ErrnoException, host, port);
	}
	server.off('error', bound.reject);
	return new NetListener(server, limits.connectionsWaiting);
}

class NetListener implements GatewayListener {
	readonly address: { readonly host: string; readonly port: number };
	readonly url: string;
	readonly #server: Server;
	readonly #waiting = new Map<Socket, NodeJS.Timeout>();
	#accept: ((socket: Socket) => void) | undefined;

	constructor(server: Server, waitingMax: number) {
		this.#server = server;
		const { address, port, family } = server.address() as AddressInfo;
		this.address = { host: address, port };
		this.url = `http://${reachable(address, family)}:${port}`;
		server.on('connection', (socket: Socket) => {
			if (this.#accept !== undefined) this.#handOver(socket, this.#accept);
			else if (this.#waiting.size >= waitingMax) socket.destroy();
			else this.#keepWaiting(socket);
		});
		// Ignore errors of connections that break before they are accepted.
		server.on('error', () => {});
	}

	attach(accept: (socket: Socket) => void): void {
		if (this.#accept !== undefined) throw new TypeError('The listener already has a gateway.');
		this.#accept = accept;
		for (const [socket, timer] of this.#waiting) {
			clearTimeout(timer);
			socket.off('error', ignore);
			if (!socket.destroyed) this.#handOver(socket, accept);
		}
		this.#waiting.clear();
	}

	async close(): Promise<void> {
		// Its callback would wait for all connections, which belong to the gateway.
		this.#server.close();
		for (const [socket, timer] of this.#waiting) {
			clearTimeout(timer);
			socket.destroy();
		}
		this.#waiting.clear();
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.close();
	}

	#handOver(socket: Socket, accept: (socket: Socket) => void): void {
		accept(socket);
		socket.resume();
	}

	#keepWaiting(socket: Socket): void {
		socket.on('error', ignore);
		const timer = setTimeout(() => socket.destroy(), fixedLimits.connectionWaitMs).unref();
		this.#waiting.set(socket, timer);
		socket.once('close', () => {
			clearTimeout(timer);
			this.#waiting.delete(socket);
		});
	}
}

function ignore(): void {}

/** An address that reaches a listener bound to all addresses. */
function reachable(address: string, family: string): string {
	if (address === '0.0.0.0' || address === '::') return 'localhost';
	return family === 'IPv6' ? `[${address}]` : address;
}

function addressError(cause: NodeJS.ErrnoException, host: string, port: number): FlotillaError {
	const at = `${host}:${port}`;
	if (cause.code === 'EADDRINUSE') {
		return new FlotillaError('FLOTILLA_ADDRESS_IN_USE', `Another process uses ${at}.`, { cause });
	}
	const message = `${at} cannot be bound: ${cause.code ?? cause.message}.`;
	return new FlotillaError('FLOTILLA_ADDRESS_UNAVAILABLE', message, { cause });
}
