/**
 * The kind of work in a lane:
 * - `ordinary`: may be slow, and may wait for other work while it has its connection.
 * - `awaited`: other work waits for it with a connection, and it needs no further one itself.
 * - `reserved`: is short, like leases and health checks.
 */
export type LaneKind = 'ordinary' | 'awaited' | 'reserved';

/** One kind of work of one service. Only `FairShares` changes it. */
export interface Lane {
	readonly kind: LaneKind;
	/** The most connections that it can use. */
	readonly connectionsMax: number;
	held: number;
	readonly waiting: (() => void)[];
}

/**
 * Decides which lane may use one of the connections that services share. Work cannot be preempted, so fairness comes from
 * the connections that a lane may not take:
 * - A tenth is closed to ordinary work, and half of that to awaited work.
 * - Up to half is only for the first connection of an ordinary lane.
 * - Of the rest, a lane takes no more than it leaves (Choudhury and Hahne, "Dynamic queue length thresholds for
 *   shared-memory packet switches", 1998).
 */
export class FairShares {
	#size: number;
	#ordinaryLanes = 0;
	readonly #held: Record<LaneKind, number> = { ordinary: 0, awaited: 0, reserved: 0 };
	/** The connections of ordinary lanes beyond the first of each. */
	#further = 0;
	/** The lanes that wait, in the order of their turns. */
	readonly #line: Lane[] = [];

	constructor(size: number) {
		this.#size = size;
	}

	lane(kind: LaneKind, connectionsMax: number): Lane {
		if (kind === 'ordinary') this.#ordinaryLanes++;
		return { kind, connectionsMax, held: 0, waiting: [] };
	}

	resize(size: number): void {
		this.#size = size;
		this.#serve();
	}

	/** Whether `take` would not wait. No lane in the line is admitted, so this passes none. */
	admits({ kind, held, connectionsMax }: Lane): boolean {
		const size = this.#size;
		const { ordinary, awaited, reserved } = this.#held;
		// On a full server, the size may have fallen to the number of those that wait for this one.
		if (kind === 'awaited' && awaited === 0 && ordinary >= size) return true;
		if (held >= connectionsMax || ordinary + awaited + reserved >= size) return false;
		if (kind === 'reserved') return true;
		const reserve = Math.min(size - 1, Math.max(2, Math.floor(size / 10)));
		if (kind === 'awaited')
			return awaited === 0 || ordinary + awaited < size - Math.floor(reserve / 2);
		if (ordinary >= size - reserve || ordinary + awaited >= size - Math.floor(reserve / 2))
			return false;
		const forFirst = Math.min(this.#ordinaryLanes, Math.floor(size / 2));
		return held === 0 || held <= size - reserve - forFirst - this.#further;
	}

	/** Calls `admitted` when the lane may use one more connection, perhaps at once. */
	take(lane: Lane, admitted: () => void): void {
		if (this.tryTake(lane)) admitted();
		else if (lane.waiting.push(admitted) === 1) this.#line.push(lane);
	}

	tryTake(lane: Lane): boolean {
		if (!this.admits(lane)) return false;
		if (lane.held++ > 0 && lane.kind === 'ordinary') this.#further++;
		this.#held[lane.kind]++;
		return true;
	}

	/** Call it once for each admission. */
	give(lane: Lane): void {
		if (--lane.held > 0 && lane.kind === 'ordinary') this.#further--;
		this.#held[lane.kind]--;
		this.#serve();
	}

	#serve(): void {
		for (let index = 0; index < this.#line.length;) {
			const lane = this.#line[index] as Lane;
			if (!this.tryTake(lane)) {
				index++;
				continue;
			}
			const admitted = lane.waiting.shift();
			this.#line.splice(index, 1);
			if (lane.waiting.length > 0) this.#line.push(lane);
			admitted?.();
		}
	}
}
