import { Duplex } from 'node:stream';
import type { Clock, Timer } from 'flotilla/engine';

/** One end of a connection within this process. Unlike `duplexPair`, it has the timeout of a socket and notices the end of its peer. */
export class MemorySocket extends Duplex {
	remoteAddress: string | undefined;
	encrypted = false;
	readonly #clock: Clock;
	#peer: MemorySocket = this;
	/** Completes the write for which the peer had no room. */
	#resume: (() => void) | undefined;
	#timeoutMs = 0;
	#timer: Timer | undefined;

	private constructor(clock: Clock) {
		super();
		this.#clock = clock;
	}

	static pair(clock: Clock): readonly [MemorySocket, MemorySocket] {
		const [one, other] = [new MemorySocket(clock), new MemorySocket(clock)];
		one.#peer = other;
		other.#peer = one;
		return [one, other];
	}

	/** Emits `timeout` after this time without a write; never for 0. */
	setTimeout(timeoutMs: number): this {
		this.#timeoutMs = timeoutMs;
		this.#timer?.cancel();
		if (timeoutMs > 0 && !this.destroyed)
			this.#timer = this.#clock.setTimer(timeoutMs, () => this.emit('timeout'));
		return this;
	}

	override _read(): void {
		const resume = this.#peer.#resume;
		this.#peer.#resume = undefined;
		resume?.();
	}

	override _write(chunk: Buffer, encoding: string, done: () => void): void {
		this.setTimeout(this.#timeoutMs);
		// In a later turn and in pieces, as from a network: a parser cannot run within itself, and a slow reader holds the writer back.
		this.#clock.defer(() => {
			if (this.destroyed || this.#peer.destroyed || chunk.length === 0) return done();
			const rest = chunk.subarray(this.readableHighWaterMark);
			this.#resume = rest.length === 0 ? done : () => this._write(rest, encoding, done);
			if (this.#peer.push(chunk.subarray(0, this.readableHighWaterMark))) this.#peer._read();
		});
	}

	override _final(done: () => void): void {
		this.#peer.push(null);
		done();
	}

	override _destroy(error: Error | null, done: (error: Error | null) => void): void {
		this.#timer?.cancel();
		// After an orderly end, the peer still reads the rest.
		if (!this.writableFinished) this.#peer.destroy();
		this._read();
		done(error);
	}
}
