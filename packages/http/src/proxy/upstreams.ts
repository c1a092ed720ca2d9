import type { Clock } from 'flotilla/engine';
import { Ejections, InFlight } from 'flotilla/internal';

/** The limits of a proxy, and its observers. */
export interface UpstreamOptions {
	readonly clock: Clock;
	/** The requests that may wait for a connection to one origin; further ones fail. */
	readonly waiting: number;
	/** How long a client may leave a response unread. */
	readonly stallMs: number;
	/** How long a WebSocket may stay silent. `stallMs` by default. */
	readonly tunnelIdleMs?: number;
	readonly onEjected?: (origin: string, reason: string) => void;
	readonly onRestored?: (origin: string) => void;
}

/** The state that all requests of a proxy share. */
export class Upstreams {
	readonly options: UpstreamOptions;
	/** The requests without a connection, by origin. undici keeps them even after their clients have left. */
	readonly #waiting = new InFlight<string, number>();
	readonly #ejections = new Ejections();
	#turn: Promise<void> | undefined;

	constructor(options: UpstreamOptions) {
		this.options = options;
	}

	/** Whether as many requests wait for a connection to an origin as may. */
	isCrowded(origin: string): boolean {
		return (this.#waiting.get(origin) ?? 0) >= this.options.waiting;
	}

	/** Counts a request until `endWaiting`, unless its origin is crowded. */
	beginWaiting(origin: string): boolean {
		if (this.isCrowded(origin)) return false;
		this.#waiting.set(origin, (this.#waiting.get(origin) ?? 0) + 1);
		return true;
	}

	endWaiting(origin: string): void {
		const others = (this.#waiting.get(origin) ?? 0) - 1;
		if (others > 0) this.#waiting.set(origin, others);
		else this.#waiting.delete(origin);
	}

	/** Chooses among `origins`. Takes an ejected one only as a probe, or if all are ejected. */
	choose(origins: readonly string[], pick?: (candidates: readonly string[]) => string): string {
		const nowMs = this.options.clock.monotonicMs();
		const candidates = this.#ejections.candidates(origins, nowMs);
		const origin = pick?.(candidates) ?? (candidates[0] as string);
		this.#ejections.begin(origin, nowMs);
		return origin;
	}

	reached(origin: string): void {
		if (this.#ejections.restore(origin)) this.options.onRestored?.(origin);
	}

	unreachable(origin: string, reason: string): void {
		const { clock, onEjected } = this.options;
		if (this.#ejections.eject(origin, clock.monotonicMs())) onEjected?.(origin, reason);
	}

	/**
	 * Resolves when the event loop has read all sockets that are ready. Writes that wait for it follow each other, so they
	 * wake a receiving process once instead of each time. A small body has arrived whole by then.
	 */
	afterReads(): Promise<void> {
		this.#turn ??= new Promise((resolve) => {
			this.options.clock.defer(() => {
				this.#turn = undefined;
				resolve();
			});
		});
		return this.#turn;
	}
}
