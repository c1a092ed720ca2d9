import { type FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import { backoffMs } from '../../host/backoff.ts';
import type { Host } from '../../host/host.ts';
import type { Endpoint, Registry } from '../../host/registry.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { ClientConnection, type ConnectParts } from '../client-connection.ts';
import { transportLimits } from '../limits.ts';

export interface LinksParts
	extends Pick<ConnectParts, 'token' | 'tls' | 'mesh' | 'instance' | 'serves'> {
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly registry?: Pick<Registry, 'suspect'>;
}

/** The state of one endpoint, whatever services it runs. */
export interface Link {
	readonly endpoint: Endpoint;
	/** The connection while it accepts requests. */
	connection: ClientConnection | undefined;
	connecting: Promise<ClientConnection> | undefined;
	/** When the connection opened, on the monotonic clock. */
	connectedAtMs: number;
	/** The number of consecutive failures. */
	failures: number;
	/** Why there is no connection; `undefined` before the first attempt, and while there is one. */
	failure: Error | undefined;
	/** No connection attempts in the background before this time, on the monotonic clock. */
	backoffUntilMs: number;
}

/** The connections to other instances, one for each endpoint. After a failure an endpoint is paused for a growing, jittered time. */
export class Links {
	readonly #parts: LinksParts;
	readonly #links = new Map<string, Link>();
	/** All open connections, including those that only finish their requests. */
	readonly #connections = new Set<ClientConnection>();
	/** Serves all connections, and rests while there are none. */
	readonly #heartbeat: BackgroundTask;
	#closed = false;

	constructor(parts: LinksParts) {
		this.#parts = parts;
		this.#heartbeat = new BackgroundTask({ clock: parts.host.clock, run: () => this.#keepAlive() });
		this.#heartbeat.start(Infinity);
	}

	/** Returns the link to an endpoint, which may be connected or not. */
	to(endpoint: Endpoint): Link {
		const name = nameOf(endpoint);
		let link = this.#links.get(name);
		if (link === undefined) {
			link = {
				endpoint,
				connection: undefined,
				connecting: undefined,
				connectedAtMs: 0,
				failures: 0,
				failure: undefined,
				backoffUntilMs: Number.NEGATIVE_INFINITY,
			};
			this.#links.set(name, link);
		}
		return link;
	}

	/**
	 * Connects to an endpoint; `undefined` while it is paused, unless the connection is needed because there
	 * is no other.
	 */
	connect(link: Link, isNeeded = false): Promise<ClientConnection> | undefined {
		if (link.connecting !== undefined) return link.connecting;
		const isPaused = this.#parts.host.clock.monotonicMs() < link.backoffUntilMs;
		if (this.#closed || (isPaused && !isNeeded)) return undefined;
		// The connection outlives the call that needed it first.
		link.connecting = this.#parts.host.clock.detach(() => this.#open(link));
		link.connecting.catch(() => {});
		return link.connecting;
	}

	async #open(link: Link): Promise<ClientConnection> {
		const { host, telemetry, token, tls, mesh, instance, serves } = this.#parts;
		const { endpoint } = link;
		const beganMs = host.clock.monotonicMs();
		const ended = (connection: ClientConnection, reason?: FlotillaError): void => {
			if (link.connection === connection) link.connection = undefined;
			const livedMs = host.clock.monotonicMs() - beganMs;
			link.failures = livedMs > transportLimits.reconnectBackoffMaxMs ? 0 : link.failures + 1;
			this.#disconnected(link);
			if (reason === undefined) return;
			link.failure = reason;
			telemetry.log('warn', 'the connection to an instance was closed after an error', {
				...logFields(endpoint, connection),
				error: reason.message,
			});
		};
		try {
			const connection = await ClientConnection.connect({
				host,
				token,
				tls,
				mesh,
				instance,
				serves,
				ended,
				to: endpoint,
				closed: (one) => this.#connections.delete(one),
			});
			link.connecting = undefined;
			// The read that opened the connection may also have ended it.
			if (!connection.isClosed) this.#connections.add(connection);
			if (this.#closed || this.#links.get(nameOf(endpoint)) !== link) connection.retire();
			else if (connection.isOpen) {
				this.#warnOfCopy(endpoint, connection);
				link.connection = connection;
				link.failure = undefined;
				link.connectedAtMs = host.clock.monotonicMs();
			}
			telemetry.log('debug', 'connected to an instance', logFields(endpoint, connection));
			this.#heartbeat.wakeIn(transportLimits.pingIntervalMs);
			return connection;
		} catch (error) {
			link.connecting = undefined;
			link.failure = error as Error;
			link.failures += 1;
			this.#disconnected(link);
			const reason = isFlotillaError(error) ? error.message : String(error);
			const level = link.failures === 1 ? 'warn' : 'debug';
			telemetry.log(level, 'an instance cannot be reached', {
				...logFields(endpoint),
				error: reason,
			});
			throw error;
		}
	}

	/** An instance has the name of its data directory. Only a warning: one process may have two addresses. */
	#warnOfCopy(endpoint: Endpoint, connection: ClientConnection): void {
		const other = this.#links.values().find((one) => one.connection?.peer === connection.peer);
		if (other === undefined) return;
		this.#parts.telemetry.log('warn', 'two endpoints claim to be the same instance', {
			...logFields(endpoint, connection),
			other: logFields(other.endpoint).endpoint,
			remedy: 'If one of them runs on a copy of the data directory, stop it: their data diverges.',
		});
	}

	/** Called when a connection has ended, or could not be opened. */
	#disconnected(link: Link): void {
		this.#parts.registry?.suspect?.(link.endpoint);
		const { clock, random } = this.#parts.host;
		const longestMs = backoffMs(
			link.failures + 1,
			transportLimits.reconnectBackoffMinMs,
			transportLimits.reconnectBackoffMaxMs,
		);
		link.backoffUntilMs = clock.monotonicMs() + longestMs * (0.5 + random.next() / 2);
	}

	/** Retires the connections to all other endpoints. */
	keep(endpoints: Iterable<Endpoint>): void {
		const known = new Set([...endpoints].map(nameOf));
		for (const [name, link] of this.#links) {
			if (known.has(name)) continue;
			this.#links.delete(name);
			link.connection?.retire();
		}
	}

	/** Closes all connections. Requests in progress are lost. */
	close(): void {
		this.#closed = true;
		this.#heartbeat.stop();
		for (const connection of [...this.#connections]) connection.close();
	}

	#keepAlive(): void {
		const nowMs = this.#parts.host.clock.monotonicMs();
		for (const connection of [...this.#connections]) connection.keepAlive(nowMs);
		if (this.#connections.size > 0) this.#heartbeat.wakeIn(transportLimits.pingIntervalMs);
	}
}

function nameOf({ host, port, serverName }: Endpoint): string {
	return `${host} ${port} ${serverName ?? ''}`;
}

function logFields(
	{ host, port }: Endpoint,
	connection?: ClientConnection,
): Readonly<Record<string, unknown>> {
	return { endpoint: `${host}:${port}`, ...(connection && { instance: connection.peer }) };
}
