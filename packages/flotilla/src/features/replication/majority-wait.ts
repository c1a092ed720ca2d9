import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import { replicationLimits } from './limits.ts';

const RETRY_MS = 50;

/** Repeats requests that need a majority across elections, for a limited time. */
export class MajorityWait {
	/** A failure would end the start of a process, and another member may be migrating. So it waits longer. */
	isStarting = false;
	readonly #clock: Clock;
	readonly #member: string;
	readonly #waiting = new Set<{ readonly ask: () => void; readonly fail: () => void }>();
	/** `undefined` while this member knows a leader. */
	#leaderlessSinceMs: number | undefined;

	constructor(clock: Clock, member: string) {
		this.#clock = clock;
		this.#member = member;
	}

	/**
	 * Resolves with the first response to `request`, or with `outcome`.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`; soon if this member has long been without a leader.
	 */
	retry<T>(request: () => Promise<T>, outcome?: Promise<T>): Promise<T> {
		const { promise, resolve, reject } = Promise.withResolvers<T>();
		let retry: Timer | undefined;
		let latest: Promise<T> | undefined;
		const ask = (): void => {
			retry?.cancel();
			const asked = request();
			latest = asked;
			asked.then(resolve, () => {
				if (asked === latest) retry = this.#clock.setTimer(RETRY_MS, ask);
			});
		};
		const waiter = { ask, fail: () => reject(this.#error()) };
		const timer = this.#clock.setTimer(this.#patienceMs(), waiter.fail);
		this.#waiting.add(waiter);
		void outcome?.then(resolve);
		ask();
		return promise.finally(() => {
			latest = undefined;
			retry?.cancel();
			timer.cancel();
			this.#waiting.delete(waiter);
		});
	}

	/** Repeats all requests at a new leader: the old one may never respond. */
	leaderChanged(hasLeader: boolean): void {
		if (!hasLeader) {
			this.#leaderlessSinceMs ??= this.#clock.monotonicMs();
			return;
		}
		this.#leaderlessSinceMs = undefined;
		for (const { ask } of this.#waiting) ask();
	}

	close(): void {
		for (const { fail } of this.#waiting) fail();
	}

	#patienceMs(): number {
		if (this.isStarting) return replicationLimits.startQuorumTimeoutMs;
		const nowMs = this.#clock.monotonicMs();
		const untilMs = (this.#leaderlessSinceMs ?? nowMs) + replicationLimits.quorumTimeoutMs;
		return Math.max(RETRY_MS, untilMs - nowMs);
	}

	#error(): FlotillaError {
		const message = `The member ${this.#member} got no response from a majority of its group. See \`flotilla members\`.`;
		return new FlotillaError('FLOTILLA_UNAVAILABLE', message, { details: { lacksMajority: true } });
	}
}
