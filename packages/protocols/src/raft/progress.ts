/**
 * A leader's knowledge of one follower's log: `matchIndex <= sentIndex`.
 *
 * In the state `probe` the leader looks for the place where the logs match, with one empty append
 * at a time. In `replicate` it streams entries without waiting. Without the first state, rejections
 * and optimistic appends can undo each other forever.
 */
export class Progress {
	state: 'probe' | 'replicate' = 'probe';
	/** The follower's durable log equals the leader's up to here. */
	matchIndex = 0;
	/** The next append follows this index: the paper's `nextIndex - 1`. */
	sentIndex: number;
	/** The highest commit index that was sent. */
	sentCommit = 0;
	inFlightBytes = 0;
	/** Whether to send an empty append, whose reply shows whether the follower has `sentIndex`. */
	isProbeDue = true;
	#inFlight: { readonly lastIndex: number; readonly sizeBytes: number }[] = [];
	#matchIndexAtTick = 0;
	#isStalled = false;

	constructor(lastIndex: number) {
		this.sentIndex = lastIndex;
	}

	sent(count: number, sizeBytes: number): void {
		this.sentIndex += count;
		this.inFlightBytes += sizeBytes;
		this.#inFlight.push({ lastIndex: this.sentIndex, sizeBytes });
	}

	acknowledged(index: number): void {
		this.matchIndex = Math.max(this.matchIndex, index);
		while ((this.#inFlight[0]?.lastIndex ?? Infinity) <= index) {
			this.inFlightBytes -= this.#inFlight.shift()?.sizeBytes ?? 0;
		}
		if (index < this.sentIndex) return;
		this.state = 'replicate';
		this.sentIndex = index;
		this.isProbeDue = false;
		this.#isStalled = false;
	}

	/** Goes back to `possibleMatch`, unless the rejection is out of date. */
	rejected(prevIndex: number, possibleMatch: number): void {
		if (prevIndex <= this.matchIndex) return;
		if (this.state === 'probe' && prevIndex !== this.sentIndex) return;
		this.probe(Math.max(this.matchIndex, Math.min(possibleMatch, prevIndex - 1)));
	}

	probe(index: number): void {
		this.state = 'probe';
		this.sentIndex = index;
		this.isProbeDue = true;
		this.#inFlight = [];
		this.inFlightBytes = 0;
	}

	/** Notes whether a heartbeat interval has passed without an expected acknowledgement. */
	tick(): void {
		const isWaiting = this.state === 'probe' || this.matchIndex < this.sentIndex;
		this.#isStalled = isWaiting && this.matchIndex === this.#matchIndexAtTick;
		this.#matchIndexAtTick = this.matchIndex;
	}

	/** The follower has acknowledged a heartbeat. If it is stalled, a message may be lost. */
	heard(): void {
		this.isProbeDue ||= this.#isStalled;
		this.#isStalled = false;
	}
}
