import type { Clock, Timer } from '../../host/clock.ts';

/** A member's wish to write to a database. */
export interface TurnRequest {
	readonly database: string;
	readonly member: string;
	readonly id: string;
	/** The turn passes on if no proposal arrives within this time. */
	readonly lastsMs: number; // Part of the wire format between members.
}

interface Waiter extends TurnRequest {
	readonly respond: (isGranted: boolean) => void;
}

/**
 * The leader's queue of members that want to write to one database. Turns only save work, and let no member starve:
 * if two members write at once, the base of their entries lets one of them count.
 */
export class Turns {
	/** No decided entry for this database has a higher index. */
	decidedIndex: number;
	readonly #clock: Pick<Clock, 'setTimer'>;
	/** By member, in the order of arrival. */
	readonly #waiting = new Map<string, Waiter>();
	#holder: { readonly request: TurnRequest; readonly timer: Timer } | undefined;
	/** The proposals that are being decided, by the id of their turn. */
	readonly #deciding = new Map<string, Promise<void>>();

	constructor(clock: Pick<Clock, 'setTimer'>, decidedIndex: number) {
		this.decidedIndex = decidedIndex;
		this.#clock = clock;
	}

	/** Resolves when the turn begins; with false if the member has asked again before. */
	take(request: TurnRequest): Promise<boolean> {
		return new Promise((respond) => {
			this.#waiting.get(request.member)?.respond(false);
			this.#waiting.set(request.member, { ...request, respond });
			if (this.#holder?.request.member === request.member) this.release(this.#holder.request.id);
			this.#grant();
		});
	}

	release(id: string): void {
		if (this.#holder?.request.id !== id) return;
		this.#holder.timer.cancel();
		this.#holder = undefined;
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
		for (const { respond } of this.#waiting.values()) respond(false);
		this.#waiting.clear();
		this.#holder?.timer.cancel();
	}

	#grant(): void {
		const [request] = this.#waiting.values();
		if (request === undefined || this.#holder !== undefined || this.#deciding.size > 0) return;
		this.#waiting.delete(request.member);
		const timer = this.#clock.setTimer(request.lastsMs, () => this.release(request.id));
		this.#holder = { request, timer };
		request.respond(true);
	}
}
