import type { Address } from 'flotilla/engine';
import type { ChannelMessage, ConnectionEnd, EndUser, Segment } from './connection-end.ts';
import { Lifecycle } from './lifecycle.ts';

/**
 * A connection for whole messages in order. It behaves like a byte stream (it may be delayed,
 * break, be half-open or be blocked by a partition) without the cost of encoding.
 */
export interface Channel {
	readonly remote: Address;
	/**
	 * Starts the delivery. Call it exactly once; the accepting side must do so before `accept`
	 * returns.
	 */
	start(handlers: ChannelHandlers): void;
	/** Sends a message. Those sent at the same time arrive together. Drops it after the end of the channel. */
	send(message: ChannelMessage): void;
	/** Sends the queued messages, then ends. The other side then ends, too. */
	end(): void;
	/** Ends both directions immediately. */
	destroy(): void;
}

export interface ChannelHandlers {
	message(payload: unknown): void;
	/**
	 * Called once, after all other events. Has an error if the connection broke, and none if both
	 * sides ended.
	 */
	closed(error?: Error): void;
}

export interface ChannelListener {
	readonly address: Address;
	/** Stops accepting immediately. Accepted channels stay open. */
	close(): void;
}

/** A connection as a channel. */
export class SimulatedChannel implements Channel, EndUser {
	readonly remote: Address;
	readonly #end: ConnectionEnd;
	readonly #life: Lifecycle<ChannelHandlers>;
	#early: Segment[] = [];
	#endedHere = false;
	#endedThere = false;

	constructor(end: ConnectionEnd) {
		this.#end = end;
		this.remote = end.remote;
		this.#life = new Lifecycle(end, () => {
			this.#early = [];
		});
		end.user = this;
	}

	/** Whether the owner has called `start`. */
	get started(): boolean {
		return this.#life.handlers !== undefined;
	}

	start(handlers: ChannelHandlers): void {
		if (!this.#life.start(handlers)) return;
		const { lost } = this.#life;
		if (this.#early.length === 0 && lost === undefined) return;
		this.#end.medium.kernel.after(0, this.#end.process, 'flow', lost ?? '', this.#flowEarly);
	}

	send(message: ChannelMessage): void {
		if (this.#endedHere || this.#endedThere || this.#life.isOver) return;
		this.#end.send({ message });
	}

	end(): void {
		if (this.#endedHere || this.#life.isOver) return;
		this.#endedHere = true;
		this.#end.send({ ends: true });
		this.#finishWhenEnded();
	}

	destroy(): void {
		this.#life.destroy({ unread: this.#early.length > 0 });
	}

	// Called by the connection.

	arrived(segment: Segment): void {
		if (this.#life.isOver) return;
		// Keeps the order: messages from before `start` go first.
		if (this.#life.state === 'waiting' || this.#early.length > 0) this.#early.push(segment);
		else this.#receive(segment);
	}

	lost(reason: string): void {
		if (this.#life.isOver) return;
		this.#life.lost = reason;
		if (this.#life.state === 'started') this.#life.close();
	}

	acknowledged(): void {}

	readonly #flowEarly = (): void => {
		while (this.#life.state === 'started') {
			const segment = this.#early.shift();
			if (segment === undefined) break;
			this.#receive(segment);
		}
		if (this.#life.lost !== undefined) this.#life.close();
	};

	#receive({ messages, ends }: Segment): void {
		for (const { payload } of messages) {
			if (!this.#life.isOver) this.#life.handlers?.message(payload);
		}
		if (!ends || this.#life.isOver) return;
		this.#endedThere = true;
		if (!this.#endedHere) this.#end.send({ ends: true });
		this.#endedHere = true;
		this.#finishWhenEnded();
	}

	#finishWhenEnded(): void {
		if (!this.#endedHere || !this.#endedThere) return;
		this.#end.close();
		this.#life.finish();
	}
}
