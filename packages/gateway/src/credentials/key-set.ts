import { FlotillaError } from 'flotilla';
import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTVerifyGetKey } from 'jose';

/** The part of a clock that a key set needs. */
export interface KeySetClock {
	monotonicMs(): number;
}

/** Age at which keys are fetched again in the background. */
const refreshMs = 300_000;
/** Age at which a token waits a moment for newer keys, and so how long a withdrawn key stays valid. */
const freshMs = 600_000;
/** How long keys are used when the issuer cannot be reached. */
const usableMs = 3_600_000;
/** The longest time for a fetch. */
const fetchMs = 5_000;
/** How long tokens wait for newer keys while older ones are usable, from the start of the fetch. */
const patienceMs = 1_000;
/** Delay between fetches for unknown keys, so that invented keys cannot flood the issuer. */
const unknownKeyCooldownMs = 5_000;
/** Delay between other fetches while they fail. */
const failureBackoffMs = 1_000;

/**
 * The keys of an issuer, fetched on demand and refreshed in the background. While the issuer does not
 * respond, tokens of known keys stay valid for an hour.
 *
 * A token with an unknown key causes another fetch, because issuers rotate keys, but at most one in five
 * seconds: otherwise tokens with invented keys would flood the issuer.
 */
export class KeySet {
	readonly #fetch: () => Promise<JSONWebKeySet>;
	readonly #clock: KeySetClock;
	#find: JWTVerifyGetKey | undefined;
	#fetchedMs = Number.NEGATIVE_INFINITY;
	#attemptedMs = Number.NEGATIVE_INFINITY;
	/** The error of the last fetch; `undefined` when it succeeded. */
	#failure: unknown;
	#fetching: Promise<void> | undefined;

	constructor(fetch: () => Promise<JSONWebKeySet>, clock: KeySetClock) {
		this.#fetch = fetch;
		this.#clock = clock;
	}

	/** Finds the key for a token; rejects with an error of jose when there is none. */
	readonly find: JWTVerifyGetKey = async (header, token) => {
		const ageMs = this.#ageMs();
		if (ageMs >= refreshMs) {
			const refreshed = this.#refresh(failureBackoffMs);
			if (ageMs >= usableMs) await refreshed;
			else if (ageMs >= freshMs) await this.#briefly(refreshed);
		}
		if (this.#find === undefined || this.#ageMs() >= usableMs) throw this.#unavailable();
		try {
			return await this.#find(header, token);
		} catch (error) {
			if (!(error instanceof errors.JWKSNoMatchingKey)) throw error;
			await this.#refresh(unknownKeyCooldownMs);
			// The issuer may have a new key that nobody could fetch.
			if (this.#failure !== undefined) throw this.#unavailable();
			return await this.#find(header, token);
		}
	};

	#ageMs(): number {
		return this.#clock.monotonicMs() - this.#fetchedMs;
	}

	/** Fetches the keys, one fetch at a time, unless the last one began less than `delayMs` ago. Never rejects. */
	#refresh(delayMs: number): Promise<void> {
		const nowMs = this.#clock.monotonicMs();
		if (this.#fetching === undefined && nowMs - this.#attemptedMs >= delayMs) {
			this.#attemptedMs = nowMs;
			this.#fetching = this.#load().finally(() => {
				this.#fetching = undefined;
			});
		}
		return this.#fetching ?? Promise.resolve();
	}

	/** Waits for a fetch that has begun just now, and not for one that is slow. */
	async #briefly(refreshed: Promise<void>): Promise<void> {
		const leftMs = this.#attemptedMs + patienceMs - this.#clock.monotonicMs();
		if (leftMs <= 0) return;
		const over = Promise.withResolvers<void>();
		const timer = setTimeout(over.resolve, leftMs);
		await Promise.race([refreshed, over.promise]);
		clearTimeout(timer);
	}

	async #load(): Promise<void> {
		const late = Promise.withResolvers<never>();
		const timer = setTimeout(
			() => late.reject(new Error(`the issuer did not respond within ${fetchMs / 1_000} s`)),
			fetchMs,
		);
		try {
			const set = await Promise.race([this.#fetch(), late.promise]);
			// An issuer without keys has withdrawn the old ones, and will have new ones soon.
			if (set.keys?.length === 0) {
				this.#fetchedMs = Number.NEGATIVE_INFINITY;
				throw new Error('the issuer has no keys');
			}
			this.#find = createLocalJWKSet(set);
			this.#fetchedMs = this.#clock.monotonicMs();
			this.#failure = undefined;
		} catch (error) {
			this.#failure = error;
		} finally {
			clearTimeout(timer);
		}
	}

	#unavailable(): FlotillaError {
		const message = 'The issuer provides no keys.';
		return new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause: this.#failure });
	}
}
