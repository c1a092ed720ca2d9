/** Fixed bounds of group commit on a server. */
export const groupLimits = {
	/** Members of one group. Each may have a savepoint, and PostgreSQL slows down beyond 64 of them in a transaction. */
	members: 60,
	/** Members after which a group leaves the rest to a further one, so that this process and the server work at the same time. */
	membersBeforeSplit: 24,
	/** How long one statement, one function or the functions before it may delay the members of a group. */
	delayMs: 250,
	/** How long a group waits for a lock before it suspects a deadlock with another group. */
	lockMs: 100,
	/** The time that a group may spend on round trips for its members, which wait for their reads one after another. */
	roundTripsMs: 6,
	/** The time that a transaction with its own commit may expect to wait for others, instead of taking another connection. */
	seriesMs: 4,
	/** Near the server, another group starts beside the running ones when this many transactions wait. */
	waitingPerGroup: 16,
	/** A group without a response for this long no longer keeps others from starting. */
	stalledMs: 10,
	/** Statements that one function may have in flight without waiting for them. */
	statementsAhead: 1_000,
	/** Conflicts of one transaction after which all groups take turns, and for how long. */
	lossesBeforeTurns: 2,
	turnsMs: 2_000,
	/** Conflicts, and reruns because of a neighbor, after which a transaction gets its own server transaction. */
	lossesInGroups: 5,
	rerunsInGroups: 2,
} as const;

/** The groups that are running, and the transactions that wait. */
export interface GroupLoad {
	readonly waiting: number;
	readonly running: number;
	/** How many of the running groups are stalled. */
	readonly stalled: number;
	/** How long a transaction with its own commit takes on the slowest of the others; absent or 0 if they have none. */
	readonly paceMs?: number;
}

/** The progress of the groups that follow each other on one connection. */
export interface SeriesProgress {
	readonly groups: number;
	/** The expected duration of the last one, and that of all which have not ended. */
	readonly paceMs: number;
	readonly owedMs: number;
	readonly ageMs: number;
}

/** Adds a measurement to a minimum that rises slowly. A busy process measures longer times, and needs to share all the more. */
export function shortestRecent(beforeMs: number, ms: number): number {
	return Math.min(beforeMs * 1.001 + 0.000_1, ms);
}

/** The progress of one group. */
export interface GroupProgress {
	readonly members: number;
	/** The number of round trips that its functions have waited for. */
	readonly roundTrips: number;
	readonly ageMs: number;
}

/**
 * Decides when a group starts, and how large it gets. Near the server, one large group at a time is cheapest. Far from it,
 * many small ones are faster. Transactions with their own commits follow each other on one connection while they are quick.
 * On a hot row and after a deadlock, groups take turns. Pure.
 */
export class GroupPolicy {
	readonly #groupsMax: number;
	#roundTripMs = Infinity;
	#turnsUntilMs = -Infinity;
	#noLockUntilMs = -Infinity;
	/** The end of the turns that a wait for a lock has begun. */
	#blockedUntilMs = -Infinity;

	/** @param groupsMax The number of groups that may run at once. */
	constructor(groupsMax: number) {
		this.#groupsMax = groupsMax;
	}

	get roundTripMs(): number {
		return this.#roundTripMs === Infinity ? 0 : this.#roundTripMs;
	}

	/** Notes how long a response took. */
	measured(ms: number): void {
		this.#roundTripMs = shortestRecent(this.#roundTripMs, ms);
	}

	/** Notes a transaction that runs again after conflicts. */
	lost(losses: number, nowMs: number): void {
		if (losses >= groupLimits.lossesBeforeTurns) this.#turnsUntilMs = nowMs + groupLimits.turnsMs;
	}

	/**
	 * Notes a group that has waited too long for a lock. Transactions that lock their rows in one order never deadlock, but
	 * their groups can. The server would find that out only after a second.
	 */
	blocked(nowMs: number): void {
		this.#blockedUntilMs = nowMs + groupLimits.turnsMs;
		this.#turnsUntilMs = this.#blockedUntilMs;
	}

	/** Notes a statement that timed out although its group had the turn. So turns do not help against that lock. */
	timedOutInTurn(nowMs: number): void {
		if (nowMs < this.#blockedUntilMs) this.missedTurn(nowMs);
	}

	/** How long a group without the turn waits for a lock; `undefined` if it could not take turns instead. */
	lockTimeoutMs(nowMs: number): number | undefined {
		if (nowMs < this.#noLockUntilMs) return undefined;
		// The text of a statement has the value, so it must not change with each measurement.
		return groupLimits.lockMs + 20 * Math.floor(this.roundTripMs / 5);
	}

	/** Notes that another process has kept the turn for too long. It may be paused. */
	missedTurn(nowMs: number): void {
		this.#noLockUntilMs = nowMs + groupLimits.turnsMs;
	}

	/** Whether a group waits for those of other processes. */
	takesTurn(nowMs: number): boolean {
		return nowMs < this.#turnsUntilMs && nowMs >= this.#noLockUntilMs;
	}

	isFull({ running }: GroupLoad): boolean {
		return running >= this.#groupsMax;
	}

	#hasRoom(load: GroupLoad, nowMs: number): boolean {
		return !this.isFull(load) && (nowMs >= this.#turnsUntilMs || load.running === load.stalled);
	}

	mayStart(load: GroupLoad, nowMs: number): boolean {
		const { waiting, running, stalled, paceMs = 0 } = load;
		if (waiting === 0 || !this.#hasRoom(load, nowMs)) return false;
		const { waitingPerGroup, roundTripsMs, seriesMs } = groupLimits;
		const enough = Math.min(waitingPerGroup, roundTripsMs / this.roundTripMs, seriesMs / paceMs);
		return running === stalled || waiting >= enough;
	}

	/** Whether another group begins directly behind a COMMIT. A series ends, because others may wait for its connection. */
	mayFollow({ groups, paceMs, owedMs, ageMs }: SeriesProgress): boolean {
		const { members, delayMs, seriesMs } = groupLimits;
		return groups < members && ageMs < delayMs && owedMs + paceMs <= seriesMs;
	}

	/** Whether a group takes another member, rather than leave it to the next group. */
	mayGrow({ members, roundTrips, ageMs }: GroupProgress, load: GroupLoad, nowMs: number): boolean {
		if (members >= groupLimits.members || ageMs >= groupLimits.delayMs) return false;
		if (members >= groupLimits.membersBeforeSplit && this.mayStart(load, nowMs)) return false;
		return roundTrips * this.roundTripMs < groupLimits.roundTripsMs || !this.#hasRoom(load, nowMs);
	}
}
