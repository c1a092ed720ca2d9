import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Timer } from '../host/clock.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { Host } from '../host/host.ts';
import { InFlight } from '../host/in-flight.ts';
import type { ByteStream, ConnectOptions, TlsOptions } from '../host/network.ts';
import { tokensOf } from '../host/secrets.ts';
import { decodeError } from './error-body.ts';
import { type Body, type FrameKind, FrameReader, frameKind, malformed } from './frame.ts';
import type { Encodable } from './frame-writer.ts';
import {
	agreedVersion,
	decodeGreeting,
	decodeWelcome,
	freshNonce,
	isAmong,
	proofFields,
	proofOf,
} from './handshake.ts';
import { transportLimits } from './limits.ts';
import { type CertifiedProcess, certifiedPeer, type Mesh } from './mesh.ts';
import { Outgoing } from './outgoing.ts';
import { StallWatch } from './stall-watch.ts';
import { checkTrust, type Trust } from './trust.ts';

/** Receives the responses to one request. */
export interface Exchange {
	/**
	 * A frame of the response. None follows after `reply`, `rejection`, `error` or `end`.
	 *
	 * @param body A view: copy the parts that are needed after the call.
	 * @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`: the frame is not a valid response. This ends the
	 *   connection, and the exchange gets `lost`.
	 */
	frame(kind: FrameKind, body: Uint8Array): void;
	/** The connection is gone, and no frame will follow. */
	lost(): void;
}

export interface ConnectParts extends Trust {
	readonly host: Host;
	readonly to: Omit<ConnectOptions, 'tls' | 'timeoutMs'> & { readonly serverName?: string };
	readonly instance: string;
	/** The services that run here, with their major versions. */
	readonly serves: readonly string[];
	/** In a mesh: whether the certificate of the other side must name all services of this one. */
	readonly isToReplica?: boolean;
	/**
	 * Called when the connection accepts no more requests, because the other side is stopping or gone. Has a
	 * reason when either side closed it after an error.
	 */
	readonly ended: (connection: ClientConnection, reason?: FlotillaError) => void;
	/** Called after `ended`, when the connection has closed. */
	readonly closed: (connection: ClientConnection) => void;
}

/** The state of the handshake. */
interface Opening {
	resolve(connection: ClientConnection): void;
	reject(error: FlotillaError): void;
	readonly timer: Timer;
	/** The proofs of which the welcome needs one, if this side has tokens. */
	expectedProofs: readonly string[];
	greeted: boolean;
}

const lastFrames: ReadonlySet<FrameKind> = new Set<FrameKind>([
	frameKind.reply,
	frameKind.replay,
	frameKind.rejection,
	frameKind.error,
	frameKind.end,
]);

/**
 * A connection on which this instance sends requests to another one, many at once. Requests in the other
 * direction use a connection that the other instance opens.
 */
export class ClientConnection {
	/** The other instance's name. */
	peer = '';
	/** The services that run there, with their major versions. */
	serves: ReadonlySet<string> = new Set();
	/** Whether it accepts new requests. */
	isOpen = false;
	readonly stallWatch: StallWatch;
	readonly #parts: ConnectParts;
	readonly #stream: ByteStream;
	readonly #outgoing: Outgoing;
	readonly #reader = new FrameReader(formatLimits.handshakeBytes);
	readonly #exchanges = new InFlight<number, Exchange>();
	#opening: Opening | undefined;
	#certified: CertifiedProcess | undefined;
	#lastExchange = 0;
	#receivedMs: number;
	#pingedMs: number | undefined;
	#closed = false;
	#retired = false;

	/**
	 * Connects and authenticates both sides.
	 *
	 * @throws {FlotillaError} `FLOTILLA_CONNECTION_FAILED`, `FLOTILLA_UNAUTHENTICATED`,
	 *   `FLOTILLA_FRAME_MALFORMED`, `FLOTILLA_CONFIGURATION`
	 */
	static async connect(parts: ConnectParts): Promise<ClientConnection> {
		const { host, to, mesh, tls } = parts;
		checkTrust(to, parts);
		const used = { ...parts, tls: mesh?.tls ?? (tls && tlsFor(tls, to.serverName)) };
		const lapse = mesh?.self.lapse();
		if (lapse !== undefined) throw lapse;
		const connecting = host.network.connect({
			host: to.host,
			port: to.port,
			timeoutMs: transportLimits.connectTimeoutMs,
			...(used.tls !== undefined && { tls: used.tls }),
		});
		const stream = await (mesh === undefined ? connecting : connecting.catch(explainExpiry));
		return new Promise((resolve, reject) => {
			new ClientConnection(used, stream).#open(resolve, reject);
		});
	}

	private constructor(parts: ConnectParts, stream: ByteStream) {
		this.#parts = parts;
		this.#stream = stream;
		this.#outgoing = new Outgoing(stream, parts.host.clock);
		this.stallWatch = new StallWatch(parts.host.clock, () => this.#ping());
		this.#receivedMs = parts.host.clock.monotonicMs();
	}

	/** Whether the connection has ended. */
	get isClosed(): boolean {
		return this.#closed;
	}

	/** The mesh to which both sides belong. */
	get mesh(): Mesh | undefined {
		return this.#parts.mesh;
	}

	/** The number of requests in progress. */
	get inFlight(): number {
		return this.#exchanges.size;
	}

	/**
	 * Sends a request.
	 *
	 * @param handler The name of the handler on the other side.
	 * @returns The number of the exchange, for `cancel` and `grant`.
	 * @throws {FlotillaError} Nothing was sent: `FLOTILLA_BODY_TOO_LARGE`, `FLOTILLA_UNAVAILABLE` when the
	 *   connection has ended, `FLOTILLA_OVERLOADED` when the other side does not read.
	 */
	request(handler: string, body: Body | Encodable, exchange: Exchange): number {
		this.#checkRoom();
		const number = this.#freeNumber();
		this.#outgoing.send(frameKind.request, number, body, handler);
		this.#exchanges.set(number, exchange);
		return number;
	}

	/** Sends a message that gets no response. Throws like `request`. */
	notify(handler: string, body: Body): void {
		this.#checkRoom();
		this.#outgoing.send(frameKind.message, 0, body, handler);
	}

	#checkRoom(): void {
		if (this.#closed) {
			const message = `The connection to the instance ${this.peer} has ended.`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
		}
		if (this.#outgoing.waitingBytes > transportLimits.sendBufferBytes) {
			const message = `The instance ${this.peer} does not read its requests.`;
			throw new FlotillaError('FLOTILLA_OVERLOADED', message);
		}
	}

	/** Cancels a request. Its exchange gets no further frames. */
	cancel(number: number, code: string): void {
		if (!this.#exchanges.delete(number)) return;
		this.#outgoing.send(frameKind.cancel, number, JSON.stringify(code));
		this.#endWhenIdle();
	}

	/** Requests more items of a streaming result. */
	grant(number: number, items: number): void {
		if (!this.#exchanges.has(number)) return;
		this.#outgoing.send(frameKind.credit, number, String(items));
	}

	/** Call it regularly: sends a ping after a silence, and closes the connection if no reply comes. */
	keepAlive(nowMs: number): void {
		const { mesh, tls } = this.#parts;
		// The next connection shows the renewed certificates.
		if (mesh !== undefined && (mesh.tls !== tls || this.#certified?.lapse())) this.retire();
		if (this.#closed || this.#opening !== undefined) return;
		if (this.#pingedMs !== undefined) {
			if (nowMs - this.#pingedMs >= transportLimits.pongTimeoutMs) this.#fail();
			return;
		}
		const quietMs =
			this.#exchanges.size > 0 || this.stallWatch.isStalled
				? transportLimits.pingIntervalMs
				: transportLimits.idlePingIntervalMs;
		if (nowMs - Math.min(this.#receivedMs, this.#outgoing.lastMs) < quietMs) return;
		this.#pingedMs = nowMs;
		this.#ping();
	}

	#ping(): void {
		if (!this.#closed) this.#outgoing.send(frameKind.ping, 0, '');
	}

	/** Rejects new requests, and ends once those in progress have ended. */
	retire(): void {
		this.#retired = true;
		this.#endUse();
		this.#endWhenIdle();
	}

	/** Ends the connection immediately. Requests in progress are lost. */
	close(): void {
		this.#fail();
	}

	#open(
		resolve: (connection: ClientConnection) => void,
		reject: (error: FlotillaError) => void,
	): void {
		const timer = this.#parts.host.clock.setTimer(transportLimits.connectTimeoutMs, () => {
			const message = `${this.#where} did not complete the handshake in time.`;
			this.#reject(new FlotillaError('FLOTILLA_CONNECTION_FAILED', message));
		});
		this.#opening = { resolve, reject, timer, expectedProofs: [], greeted: false };
		// Frames for others must not arrive in the context of the call that happens to connect.
		this.#parts.host.clock.detach(() => this.#start());
	}

	#start(): void {
		this.#stream.start({
			data: (bytes) => this.#parts.host.clock.detach(() => this.#data(bytes)),
			drain: () => this.#outgoing.drained(),
			closed: () => {
				this.#reject(
					new FlotillaError('FLOTILLA_CONNECTION_FAILED', `${this.#where} closed the connection.`),
				);
				this.#fail();
			},
		});
	}

	#data(bytes: Uint8Array): void {
		if (this.#closed) return;
		this.#receivedMs = this.#parts.host.clock.monotonicMs();
		this.#pingedMs = undefined;
		this.stallWatch.heard();
		try {
			this.#reader.read(bytes, (kind, number, body) => this.#take(kind, number, body));
		} catch (error) {
			this.#reject(error as FlotillaError);
			this.#fail(error as FlotillaError);
		}
	}

	#take(kind: FrameKind, number: number, body: Uint8Array): void {
		if (this.#closed) return;
		if (this.#opening !== undefined) {
			this.#greet(this.#opening, kind, body);
			return;
		}
		switch (kind) {
			case frameKind.pong:
				return;
			case frameKind.draining:
				this.retire();
				return;
			case frameKind.closing:
				this.#fail(decodeError(body));
				return;
			case frameKind.reply:
			case frameKind.replay:
			case frameKind.rejection:
			case frameKind.error:
			case frameKind.item:
			case frameKind.seen:
			case frameKind.end:
				this.#hand(kind, number, body);
				return;
			default:
				throw malformed(`its kind ${kind} belongs to the other direction`);
		}
	}

	#hand(kind: FrameKind, number: number, body: Uint8Array): void {
		const exchange = this.#exchanges.get(number);
		// The request was cancelled while its response was in flight.
		if (exchange === undefined) return;
		exchange.frame(kind, body);
		// Not earlier: if the frame is invalid, the exchange must get `lost`.
		if (lastFrames.has(kind)) this.#exchanges.delete(number);
		this.#endWhenIdle();
	}

	#greet(opening: Opening, kind: FrameKind, body: Uint8Array): void {
		if (kind === frameKind.closing) throw decodeError(body);
		if (kind === frameKind.greeting && !opening.greeted) this.#respondToGreeting(opening, body);
		else if (kind === frameKind.welcome && opening.greeted) this.#enter(opening, body);
		else throw malformed(`its kind ${kind} is not expected now`);
	}

	#respondToGreeting(opening: Opening, body: Uint8Array): void {
		const { host, token, instance, serves } = this.#parts;
		const greeting = decodeGreeting(body);
		const wire = agreedVersion(greeting);
		opening.greeted = true;
		this.peer = greeting.instance;
		const nonce = freshNonce(host.crypto);
		const ends = [this.#stream.remote, this.#stream.local];
		const agreed = { offered: greeting.wire, wire, server: greeting.nonce, client: nonce, ends };
		const tokens = tokensOf(token);
		const proofs = tokens.map((one) => proofOf('client', one, agreed, host.crypto));
		opening.expectedProofs = tokens.map((one) => proofOf('server', one, agreed, host.crypto));
		const hello = { wire, instance, nonce, serves, ...proofFields(proofs) };
		this.#outgoing.send(frameKind.hello, 0, JSON.stringify(hello));
	}

	#enter(opening: Opening, body: Uint8Array): void {
		const welcome = decodeWelcome(body);
		const { host, token, mesh, isToReplica } = this.#parts;
		if (token !== undefined && !isAmong(opening.expectedProofs, welcome.proof ?? '', host.crypto)) {
			throw new FlotillaError(
				'FLOTILLA_UNAUTHENTICATED',
				`${this.#where} did not prove that it knows the fleet token: all processes need the same \`transport.token\`.`,
			);
		}
		this.#certified =
			mesh &&
			certifiedPeer(mesh, this.#stream.peer, isToReplica ? mesh.self.services : welcome.serves);
		this.serves = new Set(welcome.serves);
		this.#reader.maxBytes = formatLimits.frameBytes;
		this.#opening = undefined;
		opening.timer.cancel();
		this.isOpen = true;
		opening.resolve(this);
	}

	/** Ends a connection whose handshake has failed. */
	#reject(error: FlotillaError): void {
		const opening = this.#opening;
		if (opening === undefined) return;
		this.#opening = undefined;
		this.#closed = true;
		opening.timer.cancel();
		this.#stream.destroy();
		opening.reject(error);
	}

	#endUse(reason?: FlotillaError): void {
		if (!this.isOpen) return;
		this.isOpen = false;
		this.#parts.ended(this, reason);
	}

	#endWhenIdle(): void {
		if (this.#retired && this.#exchanges.size === 0) this.close();
	}

	#fail(reason?: FlotillaError): void {
		if (this.#closed) return;
		this.#closed = true;
		this.#stream.destroy();
		this.#endUse(reason);
		this.#parts.closed(this);
		const exchanges = this.#exchanges.values();
		this.#exchanges.clear();
		for (const exchange of exchanges) exchange.lost();
	}

	#freeNumber(): number {
		do this.#lastExchange = (this.#lastExchange + 1) >>> 0;
		while (this.#lastExchange === 0 || this.#exchanges.has(this.#lastExchange));
		return this.#lastExchange;
	}

	get #where(): string {
		const { host, port } = this.#parts.to;
		return `${host}:${port}`;
	}
}

function explainExpiry(error: FlotillaError): never {
	const { cause, details } = error;
	if ((cause as { readonly code?: string } | undefined)?.code !== 'CERT_HAS_EXPIRED') throw error;
	const message = `The certificate of the process at ${details.host}:${details.port} has expired.`;
	throw new FlotillaError('FLOTILLA_IDENTITY_EXPIRED', message, { cause, details });
}

function tlsFor(tls: TlsOptions, serverName: string | undefined): TlsOptions {
	return serverName === undefined ? tls : { ...tls, serverName };
}
