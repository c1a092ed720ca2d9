import { sleep, within } from '../../call/sleep.ts';
import { Cancellation, unlessCancelled } from '../../context/cancellation.ts';
import type { ErrorCode } from '../../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import { hostLimits } from '../../host/limits.ts';
import type { LockClaim, LockPlace, LockTicket } from '../../host/lock-store.ts';
import { lockLimits } from './limits.ts';
import { partsOf } from './lock-request.ts';

export interface ClaimantParts {
	readonly service: string;
	readonly claim: LockClaim;
	readonly ticket: LockTicket;
	readonly clock: Clock;
	/** Whether its call has ended. A lock that a handler forgot must not be renewed forever. */
	readonly isAbandoned: () => boolean;
	/** Receives its release while that is in flight, so that the store closes only afterwards. */
	readonly releases: Set<Promise<void>>;
}

/** The life of one claim in the process that made it: waits for its turn, renews it, and reports its loss. */
export class Claimant {
	readonly claim: LockClaim;
	/** Cancelled when the claim is lost, rejected or released. Renewals end then. */
	readonly ended: Cancellation = new Cancellation();
	readonly #parts: ClaimantParts;
	#ttlMs: number;
	#trustedUntilMs = 0;
	#renewal: Timer | undefined;
	#loss: Timer | undefined;
	#taking: Promise<LockPlace> | undefined;
	#released: Promise<void> | undefined;
	#isHolder = false;

	constructor(parts: ClaimantParts) {
		this.#parts = parts;
		this.claim = parts.claim;
		this.#ttlMs = parts.claim.ttlMs;
		this.ended.subscribe(() => this.#cancelTimers());
	}

	/** Whether it got the lock. It may have lost it since. */
	get isHolder(): boolean {
		return this.#isHolder;
	}

	get isReleased(): boolean {
		return this.#released !== undefined;
	}

	/**
	 * Resolves with the token when the claim holds its lock. Withdraws the claim after a failure.
	 *
	 * @param waitMs May be `Infinity`.
	 */
	async acquire(waitMs: number): Promise<number> {
		const { clock } = this.#parts;
		const sentMs = clock.monotonicMs();
		try {
			const { token, ahead, ttlMs = this.#ttlMs } = await this.#take(waitMs);
			this.#ttlMs = Math.min(ttlMs, this.#ttlMs);
			this.#trust(sentMs);
			if (ahead > lockLimits.waiters) {
				throw this.end('FLOTILLA_OVERLOADED', `has ${lockLimits.waiters} waiters already`);
			}
			if (ahead > 0) await this.#wait(waitMs, sentMs);
			// After a process pause, the store's response may arrive before the timer that reports the loss.
			if (clock.monotonicMs() >= this.#trustedUntilMs) this.#expire();
			if (this.ended.reason !== undefined) throw this.ended.reason;
			this.#isHolder = true;
			return token;
		} catch (error) {
			void this.release();
			throw error;
		}
	}

	/** Ends the claim, and returns the error that says why. The store keeps the claim until its release or expiry. */
	end(code: ErrorCode, what: string, cause?: unknown): FlotillaError {
		const { kind, name } = partsOf(this.claim.name);
		const message = `The ${kind} '${name}' of '${this.#parts.service}' ${what}.`;
		const error = new FlotillaError(code, message, { effect: 'none', cause });
		this.ended.cancel(error);
		return error;
	}

	/** Never rejects, and waits only briefly: if the release fails, the claim expires. */
	release(): Promise<void> {
		if (this.#released !== undefined) return this.#released;
		const { clock, ticket, releases } = this.#parts;
		const send = (): Promise<void> => ticket.release();
		const released = within(clock, lockLimits.storeTimeoutMs, this.#taking?.then(send, send));
		this.#released = released;
		releases.add(released);
		void released.then(() => releases.delete(released));
		this.end('FLOTILLA_CANCELLED', 'was released');
		return this.#released;
	}

	async #take(waitMs: number): Promise<LockPlace> {
		if (this.ended.reason !== undefined) throw this.ended.reason;
		const limitMs = Math.min(Math.max(waitMs, lockLimits.storeTimeoutMs), this.#ttlMs);
		const late = this.#parts.clock.setTimer(limitMs, () =>
			this.end('FLOTILLA_UNAVAILABLE', `was not taken: its store was silent for ${limitMs} ms`),
		);
		try {
			this.#taking = this.#parts.ticket.take();
			return await unlessCancelled(this.ended, this.#taking);
		} catch (error) {
			if (isFlotillaError(error) && error.effect === 'none') throw error;
			throw (
				this.ended.reason ??
				this.end('FLOTILLA_UNAVAILABLE', 'was not taken: its store failed', error)
			);
		} finally {
			late.cancel();
		}
	}

	/** Returns when the claim is first, or has ended. It keeps its place while the store is unavailable. */
	async #wait(waitMs: number, sinceMs: number): Promise<void> {
		const { clock, ticket } = this.#parts;
		const leftMs = sinceMs + waitMs - clock.monotonicMs();
		const giveUp = (): unknown =>
			this.end('FLOTILLA_LOCK_BUSY', `was not free within ${waitMs} ms`);
		const late = Number.isFinite(leftMs) ? clock.setTimer(leftMs, giveUp) : undefined;
		while (this.ended.reason === undefined) {
			try {
				await unlessCancelled(this.ended, ticket.wait(this.ended.signal));
				break;
			} catch {
				await sleep(clock, hostLimits.lockPollIntervalMs, this.ended);
			}
		}
		late?.cancel();
	}

	/**
	 * The store began the lifetime after the request was sent, so counting from then errs on the safe side. The last third
	 * is for the holder to stop, and for clocks that run at different speeds.
	 */
	#trust(sentMs: number): void {
		this.#cancelTimers();
		this.#trustedUntilMs = sentMs + (this.#ttlMs * 2) / 3;
		this.#renewal = this.#at(sentMs + this.#ttlMs / 3, () => void this.#renew());
		this.#loss = this.#at(this.#trustedUntilMs, () => this.#expire());
	}

	async #renew(): Promise<void> {
		const { clock, ticket, isAbandoned } = this.#parts;
		if (isAbandoned()) this.end('FLOTILLA_LOCK_LOST', 'was not released before its call ended');
		if (this.ended.reason !== undefined) return;
		const sentMs = clock.monotonicMs();
		try {
			if (await ticket.renew()) this.#trust(sentMs);
			else this.end('FLOTILLA_LOCK_LOST', 'has expired');
		} catch {
			this.#renewal = this.#at(sentMs + this.#ttlMs / 15, () => void this.#renew());
		}
	}

	#expire(): void {
		this.end('FLOTILLA_LOCK_LOST', 'could not be renewed in time');
	}

	#at(atMs: number, callback: () => void): Timer | undefined {
		const { clock } = this.#parts;
		if (this.ended.reason !== undefined) return undefined;
		return clock.setTimer(atMs - clock.monotonicMs(), callback);
	}

	#cancelTimers(): void {
		this.#renewal?.cancel();
		this.#loss?.cancel();
	}
}
