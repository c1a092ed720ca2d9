import type { Clock } from '../host/clock.ts';
import type { ByteStream } from '../host/network.ts';
import type { Body, FrameKind } from './frame.ts';
import { type Encodable, FrameWriter } from './frame-writer.ts';

/** The outgoing frames of a connection: one write per turn, and none while the stream is full. */
export class Outgoing {
	readonly #stream: ByteStream;
	readonly #clock: Clock;
	readonly #onAccepted: (() => void) | undefined;
	readonly #frames = new FrameWriter();
	#scheduled = false;
	#full = false;
	#ending = false;
	/** The time of the last write, on the monotonic clock. */
	lastMs: number;

	/** @param onAccepted Called when the stream has taken the frames of a turn without filling up, so that no `drain` follows. */
	constructor(stream: ByteStream, clock: Clock, onAccepted?: () => void) {
		this.#stream = stream;
		this.#clock = clock;
		this.#onAccepted = onAccepted;
		this.lastMs = clock.monotonicMs();
	}

	/** The number of bytes that the stream has not accepted yet. */
	get waitingBytes(): number {
		return this.#frames.sizeBytes;
	}

	/** @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`: nothing was sent. */
	send(kind: FrameKind, exchange: number, body: Body | Encodable, handler?: string): void {
		if (this.#ending) return;
		this.#frames.add(kind, exchange, body, handler);
		if (this.#scheduled || this.#full) return;
		this.#scheduled = true;
		this.#clock.defer(() => {
			this.#scheduled = false;
			this.#flush();
			if (!this.#full) this.#onAccepted?.();
		});
	}

	/** Called when the stream accepts more data. */
	drained(): void {
		this.#full = false;
		this.#flush();
	}

	/** Sends the queued frames, then ends the stream. */
	end(): void {
		if (this.#ending) return;
		this.#full = false;
		this.#flush();
		this.#ending = true;
		this.#stream.end();
	}

	#flush(): void {
		if (this.#full || this.#ending || this.#frames.sizeBytes === 0) return;
		this.lastMs = this.#clock.monotonicMs();
		for (const chunk of this.#frames.take()) this.#full = !this.#stream.write(chunk);
	}
}
