import { BackgroundTask } from '../host/background-task.ts';
import { hostLimits } from '../host/limits.ts';
import type { Address, ByteStream, Listener, TlsOptions } from '../host/network.ts';
import { transportLimits } from './limits.ts';
import { ServerConnection, type ServerParts } from './server-connection.ts';
import { checkTrust } from './trust.ts';

export interface TransportServerParts extends Omit<ServerParts, 'entered' | 'ended'> {
	readonly listen: Address;
	readonly tls: TlsOptions | undefined;
	/** Beyond so many authenticated connections, the address with the most loses its oldest. */
	readonly connectionsKept?: number;
}

/** Accepts connections from other instances. */
export class TransportServer {
	readonly #parts: TransportServerParts;
	readonly #connections = new Set<ServerConnection>();
	/** Those before the end of their handshake, the oldest first. */
	readonly #entering = new Set<ServerConnection>();
	#listener: Listener | undefined;
	/** Serves all connections, and rests while there are none. */
	readonly #heartbeat: BackgroundTask;
	#closed = false;
	/** Called when the last connection has ended. */
	#emptied = (): void => {};

	/**
	 * Starts to listen.
	 *
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_ADDRESS_IN_USE`,
	 *   `FLOTILLA_ADDRESS_UNAVAILABLE`
	 */
	static async listen(parts: TransportServerParts): Promise<TransportServer> {
		const { host, listen } = parts;
		const tls = parts.mesh?.tls ?? parts.tls;
		checkTrust(listen, parts);
		const server = new TransportServer(parts);
		const options = { host: listen.host, port: listen.port, ...(tls !== undefined && { tls }) };
		server.#listener = await host.network.listen(options, (stream) => server.#accept(stream));
		return server;
	}

	private constructor(parts: TransportServerParts) {
		this.#parts = parts;
		this.#heartbeat = new BackgroundTask({ clock: parts.host.clock, run: () => this.#keepAlive() });
		this.#heartbeat.start(Infinity);
	}

	/** The actual address. */
	get address(): Address {
		return (this.#listener as Listener).address;
	}

	/** Rejects new connections and asks peers to send no new requests; those in progress continue. */
	async drain(): Promise<void> {
		this.#closed = true;
		await this.#listener?.close();
		for (const connection of this.#connections) connection.drain();
	}

	/**
	 * Resolves after `drain` when all callers have left, as they do after their last response; at the latest after
	 * `disconnectTimeoutMs`. Until then, requests in flight get a response.
	 */
	empty(): Promise<void> {
		if (this.#connections.size === 0) return Promise.resolve();
		return new Promise((resolve) => {
			const timer = this.#parts.host.clock.setTimer(transportLimits.disconnectTimeoutMs, resolve);
			this.#emptied = () => {
				timer.cancel();
				resolve();
			};
		});
	}

	/** Ends all connections after sending their queued frames. */
	close(): void {
		this.#heartbeat.stop();
		for (const connection of [...this.#connections]) connection.close();
	}

	#accept(stream: ByteStream): void {
		const entered = this.#connections.size - this.#entering.size;
		// The host destroys a stream that was not started.
		if (this.#closed || entered >= transportLimits.inboundConnections) return;
		const parts = {
			...this.#parts,
			entered: (connection: ServerConnection) => this.#entered(connection),
			ended: (connection: ServerConnection) => {
				this.#entering.delete(connection);
				this.#connections.delete(connection);
				if (this.#connections.size === 0) this.#emptied();
			},
		};
		const connection = new ServerConnection(parts, stream);
		this.#connections.add(connection);
		this.#entering.add(connection);
		// Unauthenticated clients that hold many connections must not keep out instances, which need only a moment.
		const [oldest] = this.#entering;
		if (this.#entering.size > hostLimits.pendingHandshakes) oldest?.abort();
		this.#heartbeat.wakeIn(transportLimits.idlePingIntervalMs);
	}

	#entered(connection: ServerConnection): void {
		const { connectionsKept = Infinity } = this.#parts;
		if (this.#connections.size - this.#entering.size >= connectionsKept) {
			const crowds = Map.groupBy(
				this.#connections.difference(this.#entering),
				(one) => one.remoteHost,
			);
			[...crowds.values()].sort((one, other) => other.length - one.length)[0]?.[0]?.abort();
		}
		this.#entering.delete(connection);
	}

	#keepAlive(): void {
		const nowMs = this.#parts.host.clock.monotonicMs();
		for (const connection of [...this.#connections]) connection.keepAlive(nowMs);
		if (this.#connections.size > 0) this.#heartbeat.wakeIn(transportLimits.idlePingIntervalMs);
	}
}
