import type { Clock, Timer } from '../../host/clock.ts';

/** A member's wish to write to a database. */
export interface TurnRequest {
	readonly database: string;
	readonly member: string;
	readonly id: string;
	/** The turn passes on if no proposal arrives within this time. */
	readonly lastsMs: number; // Part of the wire format between members.
	/** How long it had waited before this request, which puts it ahead of later arrivals. Default: 0. */
	readonly waitedMs?: number;
}

interface Waiter extends TurnRequest {
	/** The time of its arrival, on the monotonic clock of the leader. */
	readonly sinceMs: number;
	readonly respond: (isGranted: boolean) => void;
}

/**
 * The leader's queue of members that want to write to one database. Turns only save work, and let no member starve:
 * if two members write at once, the base of their entries lets one of them count.
 */
export class Turns {
	/** No decided entry for this database has a higher index. */
	decidedIndex: number;
	isClosed = false;
	readonly #clock: Pick<Clock, 'setTimer' | 'monotonicMs'>;
	/** By member. */
	readonly #waiting = new Map<string, Waiter>();
	#holder: { readonly request: TurnRequest; readonly timer: Timer } | undefined;
	/** The proposals that are being decided, by the id of their turn. */
	readonly #deciding = new Map<string, Promise<void>>();

	constructor(clock: Pick<Clock, 'setTimer' | 'monotonicMs'>, decidedIndex: number) {
		this.decidedIndex = decidedIndex;
		this.#clock = clock;
	}

	/** Resolves when the turn begins; with false if the member has asked again before. */
	take(request: TurnRequest): Promise<boolean> {
		return new Promise((respond) => {
			this.#waiting.get(request.member)?.respond(false);
			const sinceMs = this.#clock.monotonicMs() - (request.waitedMs ?? 0);
			this.#waiting.set(request.member, { ...request, sinceMs, respond });
			if (this.#holder?.request.member === request.member) this.#endTurn();
			this.#grant();
		});
	}

	/** Ends a turn, or the wait for it. */
	release(id: string): void {
		const waiter = this.#waiting.values().find((one) => one.id === id);
		if (waiter !== undefined) this.#waiting.delete(waiter.member);
		waiter?.respond(false);
		if (this.#holder?.request.id === id) this.#endTurn();
		this.#grant();
	}

	/** Ends a turn with a proposal. The next one begins after its decision. */
	finish(id: string, propose: () => Promise<number>): Promise<void> {
		const deciding =
			this.#deciding.get(id) ??
			propose()
				.then((index) => {
					this.decidedIndex = Math.max(this.decidedIndex, index);
				})
				.finally(() => {
					this.#deciding.delete(id);
					this.#grant();
				});
		this.#deciding.set(id, deciding);
		this.release(id);
		return deciding;
	}

	/** Rejects all waiters. */
	close(): void {
		this.isClosed = true;
		for (const { respond } of this.#waiting.values()) respond(false);
		this.#waiting.clear();
		this.#holder?.timer.cancel();
	}

	#endTurn(): void {
		this.#holder?.timer.cancel();
		this.#holder = undefined;
	}

	#grant(): void {
		const [request] = [...this.#waiting.values()].sort((one, other) => one.sinceMs - other.sinceMs);
		if (request === undefined || this.#holder !== undefined || this.#deciding.size > 0) return;
		this.#waiting.delete(request.member);
		const timer = this.#clock.setTimer(request.lastsMs, () => this.release(request.id));
		this.#holder = { request, timer };
		request.respond(true);
	}
}
