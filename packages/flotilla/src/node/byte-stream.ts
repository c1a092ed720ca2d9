import type { Socket } from 'node:net';
import { hostLimits } from '../host/limits.ts';
import type { Address, ByteStream, ByteStreamHandlers, PeerIdentity } from '../host/network.ts';
import { plainBytes } from './bytes.ts';

/**
 * A peer that lost power or its network sends nothing. After this much silence the kernel probes it
 * every second, and gives up after ten probes.
 */
const silenceMs = 30_000;

/**
 * A TCP or TLS socket as a byte stream.
 *
 * - Each write costs a system call, unless earlier bytes still wait.
 * - When the other side has ended, the queued bytes are still sent, then this direction ends, too
 * (`allowHalfOpen` is off): the
 *    interface has no event for a half-closed stream, so nothing would ever end it. Later writes
 * are dropped.
 * - A stream that neither side ends stays open. Its owner must limit its time and call `destroy`.
 */
export class SocketStream implements ByteStream {
	readonly remote: Address;
	readonly local: Address;
	readonly peer?: PeerIdentity;
	readonly #socket: Socket;
	#handlers: ByteStreamHandlers | undefined;
	#state: 'waiting' | 'started' | 'closed' = 'waiting';
	#error: Error | undefined;
	#closedBeforeStart = false;
	#destroyedHere = false;
	#endedThere = false;
	#full = false;

	/** @param socket A connected socket after its TLS handshake. */
	constructor(socket: Socket, remote: Address, peer: PeerIdentity | undefined) {
		this.#socket = socket;
		this.remote = remote;
		this.local = { host: socket.localAddress ?? '', port: socket.localPort ?? 0 };
		if (peer !== undefined) this.peer = peer;
		socket.setNoDelay(true);
		socket.setKeepAlive(true, silenceMs);
		// An error without a listener would end the process. The listener is never removed, because a
		// socket can fail again while it closes.
		socket.on('error', (error) => {
			this.#error ??= error;
		});
		socket.on('close', () => this.#onClose());
	}

	/** Whether the owner has called `start`. */
	get started(): boolean {
		return this.#state !== 'waiting';
	}

	start(handlers: ByteStreamHandlers): void {
		if (this.#state !== 'waiting') throw new TypeError('A byte stream is started exactly once.');
		this.#state = 'started';
		this.#handlers = handlers;
		if (this.#closedBeforeStart) {
			// Not synchronously: the owner may not be ready for the event yet.
			process.nextTick(() => this.#onClose());
			return;
		}
		this.#socket.on('end', () => {
			this.#endedThere = true;
		});
		this.#socket.on('drain', () => this.#onDrain());
		this.#socket.on('data', (bytes: Buffer) => {
			if (!this.#destroyedHere) handlers.data(plainBytes(bytes));
		});
	}

	write(bytes: Uint8Array): boolean {
		// Drop the bytes. Do not ask to wait, because `drain` would never come.
		if (this.#endedThere || !this.#socket.writable) return true;
		this.#socket.write(bytes);
		if (this.#socket.writableLength <= hostLimits.writeBufferBytes) return true;
		this.#full = true;
		return false;
	}

	pause(): void {
		this.#socket.pause();
	}

	resume(): void {
		this.#socket.resume();
	}

	end(): void {
		this.#socket.end();
	}

	destroy(): void {
		this.#destroyedHere = true;
		this.#socket.destroy();
	}

	#onDrain(): void {
		if (!this.#full || this.#destroyedHere) return;
		this.#full = false;
		this.#handlers?.drain?.();
	}

	#onClose(): void {
		if (this.#state === 'waiting') {
			this.#closedBeforeStart = true;
			return;
		}
		if (this.#state === 'closed') return;
		this.#state = 'closed';
		const handlers = this.#handlers;
		this.#handlers = undefined;
		handlers?.closed(this.#reason());
	}

	#reason(): Error | undefined {
		if (this.#destroyedHere) return undefined;
		const { host, port } = this.remote;
		if (this.#error !== undefined) {
			const message = `The connection with ${host}:${port} broke: ${this.#error.message}.`;
			return new Error(message, { cause: this.#error });
		}
		// The stream closed without an error, but the other side never ended it.
		if (!this.#endedThere) return new Error(`The connection with ${host}:${port} broke off.`);
		return undefined;
	}
}
