import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Timer } from '../host/clock.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { Host } from '../host/host.ts';
import { InFlight } from '../host/in-flight.ts';
import { hostLimits } from '../host/limits.ts';
import type { ByteStream } from '../host/network.ts';
import { checkTokens, type Tokens, tokensOf } from '../host/secrets.ts';
import { encodeError } from './error-body.ts';
import {
	type Body,
	type FrameKind,
	FrameReader,
	frameKind,
	malformed,
	parseBody,
	splitName,
} from './frame.ts';
import { type HandlersOfInstance, handleRequest } from './handlers.ts';
import { decodeHello, freshNonce, isAmong, proofOf, wireVersions } from './handshake.ts';
import { IncomingRequest, type Peer, type ResponseSink } from './incoming-request.ts';
import { transportLimits } from './limits.ts';
import { certifiedPeer } from './mesh.ts';
import { Outgoing } from './outgoing.ts';

export interface ServerParts extends HandlersOfInstance {
	readonly host: Host;
	readonly token: Tokens | undefined;
	/** The services that run here, with their major versions. */
	readonly serves: readonly string[];
	/** Called once, when the other side has proved who it is. */
	readonly entered: (connection: ServerConnection) => void;
	/** Called once, after everything else. */
	readonly ended: (connection: ServerConnection) => void;
	/** Called with the reason when this side rejects or ends a connection. */
	readonly rejected: (error: FlotillaError, remote: string) => void;
}

/** A connection on which another instance sends requests to this one. */
export class ServerConnection implements ResponseSink {
	readonly #parts: ServerParts;
	readonly #stream: ByteStream;
	readonly #outgoing: Outgoing;
	readonly #reader = new FrameReader(formatLimits.handshakeBytes);
	readonly #requests = new InFlight<number, IncomingRequest>();
	readonly #nonce: string;
	#peer: Peer = { instance: '', serves: [] };
	/** The tokens that the other side has proved. */
	#proved: readonly string[] = [];
	#entering: Timer | undefined;
	#lingering: Timer | undefined;
	#receivedMs: number;
	#paused = false;
	#draining = false;
	#closed = false;

	constructor(parts: ServerParts, stream: ByteStream) {
		this.#parts = parts;
		this.#stream = stream;
		const { clock, crypto } = parts.host;
		this.#outgoing = new Outgoing(stream, clock, () => this.#release());
		this.#receivedMs = clock.monotonicMs();
		this.#nonce = freshNonce(crypto);
		this.#entering = clock.setTimer(transportLimits.connectTimeoutMs, () => this.#fail());
		stream.start({
			data: (bytes) => this.#data(bytes),
			drain: () => this.#drained(),
			closed: () => {
				this.#lingering?.cancel();
				this.#fail();
			},
		});
		const greeting = { ...wireVersions, instance: parts.instance, nonce: this.#nonce };
		this.#outgoing.send(frameKind.greeting, 0, JSON.stringify(greeting));
	}

	/** Asks the other side to send no new requests; those in progress continue. */
	drain(): void {
		this.#draining = true;
		if (this.#entering === undefined) this.#outgoing.send(frameKind.draining, 0, '');
	}

	/** Sends the pending frames and ends. Requests in progress are cancelled. */
	close(): void {
		if (this.#closed) return;
		this.#outgoing.end();
		this.#forget();
		// Do not wait forever for a peer that does not read.
		const timer = this.#parts.host.clock.setTimer(transportLimits.connectTimeoutMs, () =>
			this.#stream.destroy(),
		);
		timer.keepAlive(false);
		this.#lingering = timer;
	}

	/** Disconnects immediately, without a reason. */
	abort(): void {
		this.#fail();
	}

	/** Call it regularly: ends the connection after `idleTimeoutMs` without a frame, or with its certificate or token. */
	keepAlive(nowMs: number): void {
		const lapse = this.#peer.certified?.lapse();
		if (nowMs - this.#receivedMs >= transportLimits.idleTimeoutMs) this.#fail();
		else if (lapse !== undefined) this.#breakOff(lapse);
		else if (this.#isRevoked) this.#revoke();
	}

	get #isRevoked(): boolean {
		const current = tokensOf(this.#parts.token);
		return this.#proved.length > 0 && !this.#proved.some((token) => current.includes(token));
	}

	/** An instance of the fleet finishes its requests, and connects again with a newer token. A thief would stay. */
	#revoke(): void {
		const message = 'The fleet token of this connection was removed.';
		if (this.#draining) this.#breakOff(new FlotillaError('FLOTILLA_UNAUTHENTICATED', message));
		else this.drain();
	}

	get peer(): Peer {
		return this.#peer;
	}

	get remoteHost(): string {
		return this.#stream.remote.host;
	}

	/** Whether the other side reads its responses too slowly. */
	get isHeld(): boolean {
		return this.#paused;
	}

	respond(request: IncomingRequest, kind: FrameKind, body: Body): void {
		if (!this.#awaits(request)) return;
		const isReply = kind === frameKind.reply || kind === frameKind.replay;
		if (isReply && this.#parts.host.faults?.strikes('point.reply-lost') === true) {
			this.#fail();
			return;
		}
		this.#send(kind, request.number, body);
		// Only now: a request whose response was too long still needs one.
		this.#requests.delete(request.number);
	}

	item(request: IncomingRequest, kind: FrameKind, body: Body): void {
		if (this.#awaits(request)) this.#send(kind, request.number, body);
	}

	/** A cancel frees the number at once, and the next request must not get this one's response. */
	#awaits(request: IncomingRequest): boolean {
		return this.#requests.get(request.number) === request;
	}

	/** Stops reading from a peer that does not read its responses, and disconnects it past the limit. */
	#send(kind: FrameKind, number: number, body: Body): void {
		this.#outgoing.send(kind, number, body);
		const { waitingBytes } = this.#outgoing;
		if (waitingBytes > transportLimits.sendBufferBytes) {
			this.#rejected(new FlotillaError('FLOTILLA_OVERLOADED', 'It does not read its responses.'));
			this.#fail();
		} else if (!this.#paused && waitingBytes > hostLimits.writeBufferBytes) {
			this.#paused = true;
			this.#stream.pause();
		}
	}

	#drained(): void {
		this.#outgoing.drained();
		this.#release();
	}

	/** Continues to read requests and to send items, once the responses have left. */
	#release(): void {
		if (!this.#paused || this.#outgoing.waitingBytes > hostLimits.writeBufferBytes) return;
		this.#paused = false;
		this.#receivedMs = this.#parts.host.clock.monotonicMs();
		this.#stream.resume();
		for (const request of this.#requests.values()) request.onRelease?.();
	}

	#data(bytes: Uint8Array): void {
		if (this.#closed) return;
		this.#receivedMs = this.#parts.host.clock.monotonicMs();
		try {
			this.#reader.read(bytes, (kind, number, body) => this.#take(kind, number, body));
		} catch (error) {
			this.#breakOff(error);
		}
	}

	/** Sends the reason and ends: after a malformed frame the rest has no meaning. */
	#breakOff(thrown: unknown): void {
		const error = isFlotillaError(thrown) ? thrown : malformed(String(thrown));
		this.#rejected(error);
		this.#outgoing.send(frameKind.closing, 0, encodeError(error));
		this.close();
	}

	#rejected(error: FlotillaError): void {
		const { host, port } = this.#stream.remote;
		this.#parts.rejected(error, `${host}:${port}`);
	}

	#take(kind: FrameKind, number: number, body: Uint8Array): void {
		if (this.#closed) return;
		if (this.#entering !== undefined) {
			this.#enter(kind, body);
			return;
		}
		switch (kind) {
			case frameKind.ping:
				this.#send(frameKind.pong, 0, '');
				return;
			case frameKind.cancel:
				this.#cancel(number, parseBody(body));
				return;
			case frameKind.credit:
				this.#credit(number, parseBody(body));
				return;
			case frameKind.request:
				this.#handle(body, this.#begin(number));
				return;
			case frameKind.message:
				this.#handle(body, new IncomingRequest(this, 0));
				return;
			default:
				throw malformed(`its kind ${kind} belongs to the other direction`);
		}
	}

	#handle(frame: Uint8Array, request: IncomingRequest): void {
		const lapse = this.#peer.certified?.lapse();
		if (lapse !== undefined) throw lapse;
		const [name, body] = splitName(frame);
		// Requests arrive together, and `enterWith` in one handler would reach the next.
		this.#parts.host.clock.detach(() => handleRequest(this.#parts, name, body, request));
	}

	#enter(kind: FrameKind, body: Uint8Array): void {
		if (kind !== frameKind.hello) throw malformed(`its kind is ${kind}, before the handshake`);
		const { host, token, serves, mesh } = this.#parts;
		const hello = decodeHello(body);
		let proof: string | undefined;
		if (token !== undefined) {
			const { wire, nonce: client } = hello;
			const ends = [this.#stream.local, this.#stream.remote];
			const agreed = { offered: wireVersions.wire, wire, server: this.#nonce, client, ends };
			checkTokens('The fleet token', token);
			this.#proved = tokensOf(token).filter((one) =>
				isAmong(hello.proofs, proofOf('client', one, agreed, host.crypto), host.crypto),
			);
			const [common] = this.#proved;
			if (common === undefined) {
				const message = `The instance '${hello.instance}' did not prove that it knows the fleet token: all processes need the same \`transport.token\`.`;
				throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
			}
			proof = proofOf('server', common, agreed, host.crypto);
		}
		const certified = mesh && certifiedPeer(mesh, this.#stream.peer, hello.serves);
		this.#peer = {
			instance: hello.instance,
			serves: hello.serves,
			...(certified && { certified }),
		};
		this.#entering?.cancel();
		this.#entering = undefined;
		this.#parts.entered(this);
		this.#reader.maxBytes = formatLimits.frameBytes;
		this.#outgoing.send(frameKind.welcome, 0, JSON.stringify({ serves, proof }));
		if (this.#draining) this.drain();
	}

	#begin(number: number): IncomingRequest {
		if (number === 0 || this.#requests.has(number))
			throw malformed(`its number ${number} is in use`);
		const request = new IncomingRequest(this, number);
		this.#requests.set(number, request);
		return request;
	}

	#cancel(number: number, code: unknown): void {
		if (typeof code !== 'string') throw malformed('its reason to cancel is not a string');
		const request = this.#requests.get(number);
		this.#requests.delete(number);
		request?.onCancel?.(code);
	}

	#credit(number: number, items: unknown): void {
		if (!Number.isSafeInteger(items) || (items as number) < 1)
			throw malformed('its credit is not a whole number above 0');
		this.#requests.get(number)?.onCredit?.(items as number);
	}

	/** Called when the other side has disconnected. */
	#fail(): void {
		this.#stream.destroy();
		this.#forget();
	}

	#forget(): void {
		if (this.#closed) return;
		this.#closed = true;
		this.#entering?.cancel();
		const all = this.#requests.values();
		this.#requests.clear();
		for (const request of all) request.onCancel?.('FLOTILLA_CANCELLED');
		this.#parts.ended(this);
	}
}
