import type { Address } from 'flotilla/engine';
import { hashOf } from '../kernel/chance.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import { MICROSECOND_MS, type Scheduled } from '../kernel/scheduler.ts';
import type { Traced } from '../kernel/trace.ts';
import { type Link, retransmissionMs } from './link.ts';
import type { MessageLog } from './message-log.ts';

/** One message of a channel. */
export interface ChannelMessage {
	/** Passed by reference: neither side may change it afterwards. */
	readonly payload: unknown;
	/** The size on the wire, which determines the duration on a slow link. */
	readonly sizeBytes: number;
	/** How long the sender takes to produce it. Default: 0. */
	readonly madeInMs?: number | undefined;
	/** Everything that the hash of the trace must cover. */
	readonly digest: Traced;
	/** Describes the payload for the trace, such as `commit`. */
	readonly describe?: ((payload: unknown) => string) | undefined;
}

/** A piece of the traffic of a connection. Segments arrive in order. */
export interface Segment {
	/** The number of the segment on the link. */
	readonly number: number;
	readonly sentAtMs: number;
	arriveAtMs: number;
	/** The bytes that were written at the same time. */
	readonly bytes: Uint8Array[];
	/** The messages that were sent at the same time. */
	readonly messages: ChannelMessage[];
	sizeBytes: number;
	/** Whether the sender sends nothing after this. */
	ends: boolean;
}

/** The user of a connection end: a stream, a channel, or a handshake. */
export interface EndUser {
	/** Called for each segment, as an event of the process. */
	arrived(segment: Segment): void;
	/** Called last when the connection is lost, as an event of the process. */
	lost(reason: string): void;
	/** Called when the other side has read this many bytes. */
	acknowledged(sizeBytes: number): void;
}

/** The network under a connection. */
export interface Medium {
	readonly kernel: Kernel;
	readonly log: MessageLog;
	readonly describeBytes: ((bytes: Uint8Array) => string | undefined) | undefined;
	link(from: string, to: string): Link;
	isUp(machine: string): boolean;
	/** Returns the number for a new connection. */
	nextConnection(): number;
	/** Registers an open end of a process, until `forget`. */
	keep(end: ConnectionEnd): void;
	forget(end: ConnectionEnd): void;
}

type Side = Pick<ConnectionEnd, 'process' | 'remote' | 'user'>;

/** How long a sender waits for an acknowledgement before it gives up the connection. */
const sendTimeoutMs = 20_000;
const retransmissionMsMax = 5_000;
/**
 * The keep-alive of real byte streams: the silence before the first probe, and the time until they
 * give up.
 */
const silenceMs = 30_000;
const probesMs = 10_000;

const resetShare = 0.002;
const halfOpenShare = 0.001;
const halfOpenSalt = hashOf('half-open');

/**
 * One end of a connection that behaves like TCP over a bad network. Data arrives in order and
 * completely while the connection lives. A lost or blocked segment is sent again after 200 ms, 400
 * ms and so on, up to 5 s, and delays those behind it. After 20 s the sender gives up, and the
 * other end gets no notice.
 */
export class ConnectionEnd {
	readonly process: SimulatedProcess;
	/** The link to the other end. */
	readonly link: Link;
	readonly remote: Address;
	user: EndUser;
	readonly #medium: Medium;
	/** The scope for random decisions about this end. */
	#scope = 0;
	/** The number of the connection in the log of messages. */
	#number = 0;
	#peer: ConnectionEnd = this;
	/**
	 * The state of the end:
	 * - `severed`: lost, but the process does not know yet.
	 * - `closed`: closed by its user; data in transit still arrives.
	 * - `broken`: lost, and the process knows it or is dead.
	 */
	#state: 'open' | 'severed' | 'closed' | 'broken' = 'open';
	#flight: Segment[] = [];
	/** The arrival of the first segment in transit, or its next retransmission. */
	#next: Scheduled | undefined;
	#stalledSinceMs: number | undefined;
	#lastArrivalMs = 0;
	#unacknowledgedSinceMs: number | undefined;
	/** Whether the other end is gone and its machine never responds. */
	#blackHole = false;
	readonly #arriveNext = (): void => this.#arrive();
	readonly #describeNext = (): string => this.#describe();
	readonly #describeReset = (): string =>
		`a connection of ${this.link.from} with ${this.link.to} breaks`;
	readonly #describeHalfOpen = (): string => `${this.#describeReset()} on one side`;

	private constructor(medium: Medium, side: Side, to: string) {
		this.#medium = medium;
		this.process = side.process;
		this.link = medium.link(side.process.machine, to);
		this.remote = side.remote;
		this.user = side.user;
		medium.keep(this);
	}

	/** Creates both ends of a connection. */
	static pair(
		medium: Medium,
		client: Side,
		server: Side,
	): { readonly client: ConnectionEnd; readonly server: ConnectionEnd } {
		const one = new ConnectionEnd(medium, client, server.process.machine);
		const other = new ConnectionEnd(medium, server, client.process.machine);
		one.#peer = other;
		other.#peer = one;
		const ports = `${client.remote.port} ${server.remote.port}`;
		one.#scope = hashOf(`${one.link.scope.name} ${ports}`);
		other.#scope = hashOf(`${other.link.scope.name} ${ports}`);
		one.#number = other.#number = medium.nextConnection();
		return { client: one, server: other };
	}

	get medium(): Medium {
		return this.#medium;
	}

	get open(): boolean {
		return this.#state === 'open';
	}

	/** Sends data, unless the connection has ended. Messages that are sent at the same time share a segment. */
	send(content: {
		readonly bytes?: Uint8Array;
		readonly message?: ChannelMessage;
		readonly ends?: boolean;
	}): Segment | undefined {
		if (this.#state !== 'open') return undefined;
		const { bytes, message, ends = false } = content;
		const last = this.#flight.at(-1);
		if (message !== undefined && last?.sentAtMs === this.#medium.kernel.nowMs)
			return this.#join(last, message);
		const number = this.link.next();
		const sizeBytes = bytes?.length ?? message?.sizeBytes ?? 0;
		if (this.#strikes(number)) return undefined;
		const arriveAtMs = Math.max(
			this.#lastArrivalMs,
			this.link.arrivalMs(number, sizeBytes) + this.link.lossMs(number) + (message?.madeInMs ?? 0),
		);
		const segment: Segment = {
			number,
			sentAtMs: this.#medium.kernel.nowMs,
			arriveAtMs,
			bytes: bytes === undefined ? [] : [bytes],
			messages: message === undefined ? [] : [message],
			sizeBytes,
			ends,
		};
		this.#lastArrivalMs = arriveAtMs;
		this.#flight.push(segment);
		if (this.#next === undefined) this.#scheduleArrival();
		return segment;
	}

	/** Adds bytes to a segment that was sent at the current time. */
	grow(segment: Segment, bytes: Uint8Array): void {
		segment.bytes.push(bytes);
		this.#lengthen(segment, bytes.length);
	}

	#join(segment: Segment, message: ChannelMessage): Segment {
		const { arriveAtMs } = segment;
		segment.messages.push(message);
		this.#lengthen(segment, message.sizeBytes, message.madeInMs);
		const isScheduled = segment === this.#flight[0] && this.#stalledSinceMs === undefined;
		if (isScheduled && segment.arriveAtMs > arriveAtMs) {
			this.#next?.cancel();
			this.#scheduleArrival();
		}
		return segment;
	}

	#lengthen(segment: Segment, sizeBytes: number, madeInMs = 0): void {
		segment.sizeBytes += sizeBytes;
		segment.arriveAtMs += this.link.growthMs(sizeBytes) + madeInMs;
		this.#lastArrivalMs = Math.max(this.#lastArrivalMs, segment.arriveAtMs);
	}

	/** Notifies the other end's user that bytes were read. */
	acknowledge(sizeBytes: number): void {
		this.#peer.user.acknowledged(sizeBytes);
	}

	/** Calls `run` when an acknowledgement that the other end sends now arrives. */
	onAcknowledgement(run: () => void): void {
		const { kernel } = this.#medium;
		const back = this.#peer.link;
		const poll = (waitMs: number): void => {
			kernel.after(waitMs, this.process, 'acknowledgement', back.scope.hash, () => {
				if (back.blocked) poll(Math.min(waitMs + retransmissionMs, retransmissionMsMax));
				else run();
			});
		};
		poll(this.#peer.#wayMs());
	}

	/** Draws a number for a decision about this connection, 0 inclusive to 1 exclusive. */
	draw(salt: number, count: number): number {
		return this.#medium.kernel.chance.draw(this.#scope ^ salt, count);
	}

	/** Returns the segments that are already due, for example after a pause. */
	takeDue(): Segment | undefined {
		const peer = this.#peer;
		const next = peer.#flight[0];
		if (next === undefined || next.arriveAtMs > this.#medium.kernel.nowMs + MICROSECOND_MS)
			return undefined;
		if (peer.#stalledSinceMs !== undefined || peer.link.blockedAt(next.arriveAtMs))
			return undefined;
		peer.#flight.shift();
		peer.#next?.cancel();
		peer.#next = undefined;
		peer.#scheduleArrival();
		peer.#countArrival(next);
		return next;
	}

	/** Closes the end after both sides have ended. Data in transit still arrives. */
	close(): void {
		if (this.#state !== 'open') return;
		this.#state = 'closed';
		this.#medium.forget(this);
	}

	/**
	 * Ends both directions. The other end sees a normal end, or a reset if some of its data was never
	 * read.
	 */
	abort({ unread }: { readonly unread: boolean }): void {
		if (this.#state !== 'open') {
			this.#state = 'broken';
			this.#medium.forget(this);
			return;
		}
		const peer = this.#peer;
		if (unread || peer.#flight.some(({ sizeBytes }) => sizeBytes > 0)) {
			peer.#resetLater(this.#wayMs());
		} else {
			this.send({ ends: true });
		}
		if (this.#state === 'open') this.close();
	}

	/** Drops an end that no user has started, without notice. */
	discard(): void {
		this.#state = 'broken';
		this.#drop();
		this.#medium.forget(this);
	}

	/** Breaks the connection: data in transit is lost, and each end notices it separately. */
	break(): void {
		const peer = this.#peer;
		this.#sever();
		peer.#sever();
		this.#learnLater(peer.#wayMs(), 'read ECONNRESET');
		peer.#learnLater(this.#wayMs(), 'read ECONNRESET');
	}

	/** Gives up the connection after its link was blocked for too long. */
	giveUp(): void {
		this.#learnLater(0, 'read ETIMEDOUT');
	}

	/** Handles the death of its process. */
	died({ notifiesPeer }: { readonly notifiesPeer: boolean }): void {
		const peer = this.#peer;
		const wasOpen = this.#state === 'open' || this.#state === 'severed';
		this.#state = 'broken';
		// The dead process cannot retransmit lost data.
		if (this.#stalledSinceMs !== undefined) this.#drop();
		if (wasOpen) {
			if (notifiesPeer) peer.#resetLater(this.#wayMs());
			else peer.#orphaned();
		}
		// Segments in transit to the dead process become events of the world.
		if (peer.#stalledSinceMs === undefined) {
			peer.#next?.cancel();
			peer.#next = undefined;
			peer.#scheduleArrival();
		}
	}

	#scheduleArrival(): void {
		const head = this.#flight[0];
		if (head === undefined) return;
		const { kernel } = this.#medium;
		const peer = this.#peer;
		const owner = peer.#state === 'open' && peer.process.alive ? peer.process : undefined;
		this.#next = kernel.after(
			head.arriveAtMs - kernel.nowMs,
			owner,
			'message',
			head.number,
			this.#arriveNext,
			this.#describeNext,
		);
	}

	#arrive(): void {
		this.#next = undefined;
		const head = this.#flight[0];
		if (head === undefined) return;
		const peer = this.#peer;
		if (head.arriveAtMs > this.#medium.kernel.nowMs + MICROSECOND_MS) {
			// The segment has grown since it was sent.
			this.#scheduleArrival();
		} else if (this.link.blockedAt(head.arriveAtMs)) {
			// A dead process cannot retransmit.
			if (this.#state === 'broken') this.#drop();
			else this.#stall();
		} else if (peer.#state !== 'open' || !peer.process.alive) {
			this.#unwanted(head);
		} else {
			this.#flight.shift();
			this.#scheduleArrival();
			this.#countArrival(head);
			peer.user.arrived(head);
		}
	}

	#countArrival(segment: Segment): void {
		const { kernel, log } = this.#medium;
		for (const bytes of segment.bytes) kernel.trace.add(bytes);
		for (const { digest } of segment.messages) kernel.trace.add(digest);
		if (segment.sizeBytes > 0 && log.keeps) this.#record(segment);
		if (this.#peer.link.blocked) this.#watchAcknowledgement();
	}

	/** Handles a segment that arrives after the connection has ended. */
	#unwanted(head: Segment): void {
		const peer = this.#peer;
		if (peer.#state === 'closed' && head.ends && head.sizeBytes === 0) {
			this.#flight.shift();
			this.#scheduleArrival();
		} else if (this.#reaches()) {
			this.#drop();
			this.#resetLater(peer.#wayMs());
		} else {
			this.#stall();
		}
	}

	/** Whether the other machine receives data from this one and can respond. */
	#reaches(): boolean {
		const { link, process } = this.#peer;
		return (
			!this.#blackHole && !this.link.blocked && !link.blocked && this.#medium.isUp(process.machine)
		);
	}

	#stall(): void {
		this.#stalledSinceMs = this.#medium.kernel.nowMs;
		this.#retransmitAfter(retransmissionMs);
	}

	#retransmitAfter(waitMs: number): void {
		const { kernel } = this.#medium;
		const head = this.#flight[0]?.number ?? -1;
		this.#next = kernel.after(waitMs, undefined, 'retransmission', head, () => {
			this.#next = undefined;
			if (this.#retransmit()) return;
			const leftMs = sendTimeoutMs - (kernel.nowMs - (this.#stalledSinceMs ?? kernel.nowMs));
			// Tolerates a rounding error in sums of times.
			if (leftMs < 1 || !this.#medium.isUp(this.process.machine)) this.#abandon();
			else this.#retransmitAfter(Math.min(waitMs * 2, retransmissionMsMax, leftMs));
		});
	}

	/** Tries to send a blocked segment again. @returns Whether it is in transit now. */
	#retransmit(): boolean {
		const { kernel } = this.#medium;
		const peer = this.#peer;
		const head = this.#flight[0];
		if (head === undefined) return true;
		const gone = peer.#state !== 'open' || !peer.process.alive;
		if (this.link.blocked || (gone && !this.#reaches())) return false;
		this.#stalledSinceMs = undefined;
		let atMs = kernel.nowMs + this.#wayMs();
		for (const segment of this.#flight) {
			atMs = Math.max(atMs, segment.arriveAtMs);
			segment.arriveAtMs = atMs;
		}
		this.#lastArrivalMs = Math.max(this.#lastArrivalMs, atMs);
		this.#scheduleArrival();
		return true;
	}

	/** Gives up after repeated retransmissions without a response. */
	#abandon(): void {
		this.#drop();
		if (this.#state === 'open') this.#learnLater(0, 'write ETIMEDOUT');
		this.#peer.#orphaned();
	}

	/** Watches for missing acknowledgements, when segments arrive but responses are blocked. */
	#watchAcknowledgement(): void {
		if (this.#unacknowledgedSinceMs !== undefined) return;
		const { kernel } = this.#medium;
		const sinceMs = kernel.nowMs;
		this.#unacknowledgedSinceMs = sinceMs;
		kernel.after(sendTimeoutMs, undefined, 'acknowledgement', this.link.scope.hash, () => {
			this.#unacknowledgedSinceMs = undefined;
			if (this.#state === 'open' && this.#peer.link.blockedAt(sinceMs)) this.#abandon();
		});
	}

	/** Starts probing after a long silence, because the other end is gone without notice. */
	#orphaned(): void {
		if (this.#state !== 'open') return;
		const { kernel } = this.#medium;
		kernel.after(silenceMs, undefined, 'keep-alive', this.link.scope.hash, () => {
			if (this.#state !== 'open') return;
			if (this.#reaches()) this.#resetLater(this.#wayMs() + this.#peer.#wayMs());
			else this.#learnLater(probesMs, 'read ETIMEDOUT');
		});
	}

	/** Resets this end. The reset arrives after all data that the other end has sent. */
	#resetLater(delayMs: number): void {
		const { nowMs } = this.#medium.kernel;
		const arriveAtMs = Math.max(nowMs + delayMs, this.#peer.#lastArrivalMs + MICROSECOND_MS);
		this.#learnLater(arriveAtMs - nowMs, 'read ECONNRESET', () =>
			this.#peer.link.blockedAt(arriveAtMs),
		);
	}

	/** @param isLost Checked at that time: returns whether the notice was lost. */
	#learnLater(delayMs: number, reason: string, isLost?: () => boolean): void {
		if (this.#state === 'closed' || this.#state === 'broken') return;
		const { kernel } = this.#medium;
		const learn = (): void => {
			if (this.#state === 'closed' || this.#state === 'broken') return;
			if (isLost?.() === true) {
				this.#orphaned();
				return;
			}
			this.#state = 'broken';
			this.#drop();
			this.#peer.#drop();
			this.#medium.forget(this);
			this.user.lost(reason);
		};
		const { from, to } = this.link;
		kernel.after(delayMs, this.process, 'reset', this.link.scope.hash, learn, () => {
			return `${from} loses its connection with ${to}: ${reason}`;
		});
	}

	#strikes(number: number): boolean {
		const { link } = this;
		if (link.strikes('network.reset', number, resetShare, this.#describeReset)) {
			this.break();
			return true;
		}
		const oneLearns = link.strikes(
			'network.half-open',
			number,
			halfOpenShare,
			this.#describeHalfOpen,
		);
		if (oneLearns) this.#breakHalf(link.draw(halfOpenSalt, number));
		return oneLearns;
	}

	/** Breaks the connection so that only one end notices it. */
	#breakHalf(draw: number): void {
		const learns = draw < 0.5 ? this : this.#peer;
		const other = learns.#peer;
		const blackHole = (draw * 4) % 2 < 1;
		learns.#sever();
		other.#drop();
		other.#blackHole = blackHole;
		learns.#learnLater(other.#wayMs(), 'read ECONNRESET');
		other.#orphaned();
	}

	#sever(): void {
		if (this.#state === 'open') this.#state = 'severed';
		this.#drop();
	}

	#drop(): void {
		this.#flight = [];
		this.#next?.cancel();
		this.#next = undefined;
		this.#stalledSinceMs = undefined;
	}

	#wayMs(): number {
		return this.link.delayMs(this.link.next());
	}

	#describe(): string {
		const { from, to } = this.link;
		const head = this.#flight[0];
		if (head === undefined) return `${from} → ${to} nothing`;
		if (this.link.blockedAt(head.arriveAtMs)) return `${from} → ${to} is blocked`;
		return `${from} → ${to} ${this.#contentOf(head)}`;
	}

	#contentOf(segment: Segment): string {
		if (segment.sizeBytes === 0 && segment.ends) return 'end';
		const meaning = this.#meaningOf(segment);
		return `${segment.sizeBytes} bytes${meaning === undefined ? '' : `: ${meaning}`}`;
	}

	#meaningOf({ bytes, messages }: Segment): string | undefined {
		if (bytes.length > 0) return this.#medium.describeBytes?.(joined(bytes));
		return (
			messages.flatMap(({ describe, payload }) => describe?.(payload) ?? []).join('; ') || undefined
		);
	}

	#record(segment: Segment): void {
		const { log, kernel } = this.#medium;
		const { from, to } = this.link;
		const { sentAtMs, bytes, messages } = segment;
		const texts =
			bytes.length > 0
				? [this.#meaningOf(segment) ?? this.#contentOf(segment)]
				: messages.map(
						({ describe, payload, sizeBytes }) => describe?.(payload) ?? `${sizeBytes} bytes`,
					);
		const deliveredAtMs = kernel.nowMs;
		for (const text of texts)
			log.add({ connection: this.#number, from, to, sentAtMs, deliveredAtMs, text });
	}
}

/** Joins parts of a byte sequence. Does not copy a single part. */
export function joined(parts: readonly Uint8Array[]): Uint8Array {
	const [first] = parts;
	if (first !== undefined && parts.length === 1) return first;
	return new Uint8Array(Buffer.concat(parts));
}
