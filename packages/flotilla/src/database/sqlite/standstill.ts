import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import type { QueueLimit } from '../../host/database.ts';
import { InFlight } from '../../host/in-flight.ts';
import { hostLimits } from '../../host/limits.ts';
import type { Contender, SharedLine } from './agreement.ts';

/** A transaction that joins the line. */
export interface Arrival {
	/** Whether it will be prepared, and so stop the others. Those that will not begin together. */
	readonly prepares: boolean;
	/** Called when it may begin. */
	readonly begin: (place: Place) => void;
	/** Called instead if the line does not move. It has lost its place then. */
	readonly reject: (error: unknown) => void;
	readonly limit?: QueueLimit | undefined;
}

/** The place of a transaction in the line. */
export interface Place {
	/** Whether no other process has a transaction that came earlier. */
	readonly isGranted: boolean;
	/** Waits for `begin` again, because the transaction may not run after all. */
	wait(): void;
	/** Call it when the transaction has ended. */
	leave(): void;
}

interface Entry extends Arrival, Contender, Place {
	isGranted: boolean;
}

interface StandstillParts {
	/** The name for error messages. */
	readonly database: string;
	readonly clock: Pick<Clock, 'setTimer' | 'monotonicMs'>;
	/** Reads the id of the prepared transaction in the file, which may be from an earlier process. */
	readonly findPrepared: () => string | undefined;
	/** Present if other processes write too. */
	readonly shared: SharedLine | undefined;
}

/**
 * Holds the transactions of a database while a prepared one waits for its decision: its statements must find
 * the data that they found before.
 *
 * They wait in a line, first come, first served. The first keeps its place until it has ended, and every transaction
 * that prepares joins the line, even an empty one. So no newcomer can stop the database again before the first has run.
 */
export class Standstill {
	readonly #parts: StandstillParts;
	/** In the order of arrival. */
	readonly #line = new InFlight<Entry>();
	/** Those in the line that have not begun. */
	readonly #waiting = new Map<Entry, Timer>();
	/** `undefined` until the file has been read. */
	#prepared: { readonly id: string | undefined } | undefined;

	constructor(parts: StandstillParts) {
		this.#parts = parts;
	}

	get waiting(): number {
		return this.#waiting.size;
	}

	/** Whether a transaction is prepared. Ask only in a turn of the connection, before any change. */
	get holds(): boolean {
		if (this.#prepared === undefined) this.#read();
		return this.#prepared?.id !== undefined;
	}

	/** Gives a transaction the last place. */
	join(arrival: Arrival): Place {
		const { clock, shared } = this.#parts;
		const entry: Entry = {
			...arrival,
			sinceMs: clock.monotonicMs(),
			isGranted: shared === undefined,
			granted: () => {
				entry.isGranted = true;
				this.#advance();
			},
			failed: (error) => {
				for (const one of [...this.#waiting.keys()]) this.#reject(one, error);
			},
			wait: () => {
				this.#startTimer(entry);
				this.#advance();
			},
			leave: () => this.#leave(entry),
		};
		const isFree = this.#line.size === 0 && this.#prepared?.id === undefined;
		this.#line.add(entry);
		if (isFree) {
			// The other processes have probably nobody waiting either. Their response comes before the turn to write.
			shared?.announce(entry);
			entry.begin(entry);
		} else entry.wait();
		return entry;
	}

	/** Called right after a commit that may have prepared or ended a transaction. */
	changed(): void {
		const before = this.#prepared?.id;
		this.#read();
		if (this.#prepared?.id !== before) {
			for (const entry of this.#waiting.keys()) this.#startTimer(entry);
			this.#rejectLate();
		}
		this.#advance();
	}

	#read(): void {
		try {
			this.#prepared = { id: this.#parts.findPrepared() };
		} catch {
			this.#prepared = undefined; // The transactions themselves report the failure.
		}
	}

	/** Lets the first transaction begin, if it may. */
	#advance(): void {
		const first = this.#line.oldest;
		this.#parts.shared?.announce(first);
		if (!first?.isGranted || !this.#waiting.has(first) || this.#prepared?.id !== undefined) return;
		const starting = first.prepares
			? [first]
			: this.#line.values().filter((one) => !one.prepares && this.#waiting.has(one));
		for (const entry of starting) {
			this.#stopTimer(entry);
			entry.begin(entry);
		}
		this.#rejectLate();
	}

	#leave(entry: Entry): void {
		this.#stopTimer(entry);
		if (this.#line.delete(entry)) this.#advance();
	}

	#reject(entry: Entry, error: unknown): void {
		if (!this.#waiting.has(entry)) return;
		this.#leave(entry);
		entry.reject(error);
	}

	/**
	 * Rejects the transactions that are past their limit. Otherwise an overloaded line gets to each one just when its caller gives
	 * up, and none completes. Call it when the line moves: one that stalls is not overloaded, it waits for a coordinator.
	 *
	 * The first is exempt. If it kept changing, it would never be granted its turn among the other processes.
	 */
	#rejectLate(): void {
		const nowMs = this.#parts.clock.monotonicMs();
		for (const entry of this.#waiting.keys()) {
			const { limit } = entry;
			if (limit === undefined || nowMs < limit.deadlineMs || entry === this.#line.oldest) continue;
			this.#reject(entry, limit.rejection());
		}
	}

	#startTimer(entry: Entry): void {
		const { clock, database } = this.#parts;
		const giveUp = (): void => {
			const message = `Database ${database} takes no writes: a transaction with other services waits for its coordinator. See \`flotilla transactions list\`.`;
			this.#reject(entry, new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message));
		};
		this.#waiting.get(entry)?.cancel();
		this.#waiting.set(entry, clock.setTimer(hostLimits.preparedWaitMs, giveUp));
	}

	#stopTimer(entry: Entry): void {
		this.#waiting.get(entry)?.cancel();
		this.#waiting.delete(entry);
	}
}
