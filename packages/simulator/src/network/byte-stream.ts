import type { Address, ByteStream, ByteStreamHandlers } from 'flotilla/engine';
import { hostLimits } from 'flotilla/internal';
import { hashOf } from '../kernel/chance.ts';
import { type ConnectionEnd, type EndUser, joined, type Segment } from './connection-end.ts';
import { Lifecycle } from './lifecycle.ts';

/** The maximum number of bytes in transit or unread. The sender keeps the rest. */
const windowBytes = 256 * 1024;
const segmentBytesMax = 64 * 1024;

/** The share of deliveries that are split in two, with the second part later. */
const cutShare = 1 / 16;
const cutDelayMs = 0.2;
const cutSalt = hashOf('cut');

/** A connection as a byte stream. Bytes written at the same time are sent together. */
export class SimulatedByteStream implements ByteStream, EndUser {
	readonly remote: Address;
	readonly #end: ConnectionEnd;
	readonly #life: Lifecycle<ByteStreamHandlers>;
	#paused = false;

	#outgoing: Uint8Array[] = [];
	#outgoingBytes = 0;
	#inFlightBytes = 0;
	#lastSegment: Segment | undefined;
	#full = false;
	#acknowledging = false;
	#endedHere = false;
	#endSent = false;

	#incoming: Uint8Array[] = [];
	#incomingBytes = 0;
	#incomingEnds = false;
	#flowing = false;
	#endedThere = false;
	#deliveries = 0;

	constructor(end: ConnectionEnd) {
		this.#end = end;
		this.remote = end.remote;
		this.#life = new Lifecycle(end, () => {
			this.#outgoing = [];
			this.#incoming = [];
		});
		end.user = this;
	}

	/** Whether the owner has called `start`. */
	get started(): boolean {
		return this.#life.handlers !== undefined;
	}

	start(handlers: ByteStreamHandlers): void {
		if (this.#life.start(handlers)) this.#flowSoon(0);
	}

	write(bytes: Uint8Array): boolean {
		if (this.#endedHere || this.#endedThere || this.#life.isOver) return true;
		if (this.#life.lost !== undefined) {
			// A writer notices the loss even if it does not read.
			if (this.#life.state === 'started') this.#life.finish();
			return true;
		}
		if (bytes.length > 0) {
			this.#outgoing.push(bytes);
			this.#outgoingBytes += bytes.length;
			this.#send();
		}
		if (this.#outgoingBytes <= hostLimits.writeBufferBytes) return true;
		this.#full = true;
		return false;
	}

	pause(): void {
		this.#paused = true;
	}

	resume(): void {
		if (!this.#paused) return;
		this.#paused = false;
		this.#flowSoon(0);
	}

	end(): void {
		if (this.#endedHere || this.#life.isOver) return;
		this.#endedHere = true;
		this.#send();
		this.#finishWhenEnded();
	}

	destroy(): void {
		this.#life.destroy({ unread: this.#incomingBytes > 0 });
	}

	// Called by the connection.

	arrived(segment: Segment): void {
		if (this.#life.isOver) return;
		this.#take(segment);
		// Several waiting segments, for example after a pause, are sometimes delivered as one.
		while (!this.#incomingEnds && this.#draw() < 1 / 2) {
			const due = this.#end.takeDue();
			if (due === undefined) break;
			this.#take(due);
		}
		this.#flow();
	}

	lost(reason: string): void {
		if (this.#life.isOver) return;
		this.#life.lost = reason;
		this.#flow();
	}

	acknowledged(sizeBytes: number): void {
		this.#inFlightBytes -= sizeBytes;
		if (this.#outgoingBytes > 0 && !this.#acknowledging) this.#sendWhenAcknowledged();
	}

	#take({ bytes, sizeBytes, ends }: Segment): void {
		for (const part of bytes) this.#incoming.push(part);
		this.#incomingBytes += sizeBytes;
		this.#incomingEnds ||= ends;
	}

	#send(): void {
		for (;;) {
			const first = this.#outgoing[0];
			if (first === undefined || this.#inFlightBytes >= windowBytes) break;
			const piece = first.length > segmentBytesMax ? first.subarray(0, segmentBytesMax) : first;
			if (piece === first) this.#outgoing.shift();
			else this.#outgoing[0] = first.subarray(segmentBytesMax);
			this.#outgoingBytes -= piece.length;
			this.#inFlightBytes += piece.length;
			this.#sendPiece(piece);
		}
		if (!this.#endedHere || this.#endSent || this.#outgoing.length > 0) return;
		this.#endSent = true;
		const last = this.#openSegment();
		if (last === undefined) this.#end.send({ ends: true });
		else last.ends = true;
	}

	#sendPiece(piece: Uint8Array): void {
		const last = this.#openSegment();
		if (last !== undefined && last.sizeBytes + piece.length <= segmentBytesMax) {
			this.#end.grow(last, piece);
		} else {
			this.#lastSegment = this.#end.send({ bytes: piece });
		}
	}

	/** Returns the last segment if it was sent at the current time. */
	#openSegment(): Segment | undefined {
		const last = this.#lastSegment;
		return last?.sentAtMs === this.#end.medium.kernel.nowMs ? last : undefined;
	}

	#sendWhenAcknowledged(): void {
		this.#acknowledging = true;
		this.#end.onAcknowledgement(() => {
			this.#acknowledging = false;
			if (this.#life.state === 'closing' || this.#life.state === 'closed') return;
			this.#send();
			if (this.#outgoingBytes > 0) {
				if (this.#inFlightBytes < windowBytes) this.#sendWhenAcknowledged();
				return;
			}
			if (this.#full) {
				this.#full = false;
				this.#life.handlers?.drain?.();
			}
			this.#finishWhenEnded();
		});
	}

	#flowSoon(delayMs: number): void {
		if (this.#flowing) return;
		this.#flowing = true;
		const { kernel } = this.#end.medium;
		kernel.after(delayMs, this.#end.process, 'flow', this.#incomingBytes, () => {
			this.#flowing = false;
			this.#flow();
		});
	}

	/** Delivers the received bytes. */
	#flow(): void {
		const handlers = this.#life.handlers;
		if (this.#life.state !== 'started' || this.#paused || handlers === undefined) return;
		if (this.#incomingBytes > 0) {
			const bytes = this.#takeIncoming();
			if (this.#incomingBytes > 0) this.#flowSoon(cutDelayMs * this.#draw());
			this.#end.acknowledge(bytes.length);
			handlers.data(bytes);
		}
		if (this.#incomingBytes > 0 || this.#paused || this.#life.isOver) return;
		if (this.#life.lost !== undefined) this.#life.close();
		else if (this.#incomingEnds && !this.#endedThere) this.#onEnd();
	}

	#takeIncoming(): Uint8Array {
		const whole = joined(this.#incoming);
		let bytes = whole;
		this.#incoming = [];
		if (whole.length > 1 && this.#draw() < cutShare) {
			const length = 1 + Math.floor(this.#draw() * (whole.length - 1));
			bytes = whole.subarray(0, length);
			this.#incoming.push(whole.subarray(length));
		}
		this.#incomingBytes = whole.length - bytes.length;
		return plainBytes(bytes);
	}

	/** Ends this side after its queued bytes, because there are no half-open streams. */
	#onEnd(): void {
		this.#endedThere = true;
		this.#endedHere = true;
		this.#send();
		this.#finishWhenEnded();
	}

	#finishWhenEnded(): void {
		if (this.#life.state !== 'started' || !this.#endedThere || !this.#endSent) return;
		this.#end.close();
		this.#life.finish();
	}

	#draw(): number {
		return this.#end.draw(cutSalt, this.#deliveries++);
	}
}

/** Returns a plain array, never a `Buffer`, as the interface promises. */
function plainBytes(bytes: Uint8Array): Uint8Array {
	if (bytes.constructor === Uint8Array) return bytes;
	return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
