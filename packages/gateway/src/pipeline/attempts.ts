import { createHash } from 'node:crypto';
import { FlotillaError } from 'flotilla';
import type { Clock } from 'flotilla/engine';
import { RateLimiter } from 'flotilla/internal';
import { fixedLimits, type GatewayLimits } from '../limits.ts';
import { Turns } from './turns.ts';

/** An attempt to authenticate, such as to sign in. */
export interface Attempt {
	/** The address of the client. */
	readonly address: string;
	/** See `accountDigest`. */
	readonly account: string;
	/** A digest of service, tenant and exact name. Another user may own the same name in another service, tenant or case. */
	readonly exactAccount: string;
	/** The tenant whose accounts are counted apart from those of others. */
	readonly tenant?: string | undefined;
}

/**
 * Limits attempts to sign in and the like, by address and by account, before they cost anything. Otherwise
 * passwords could be guessed without end, and attackers would keep the hashing of passwords busy.
 *
 * A client that has succeeded is known: its address and account together have their own rate, and it
 * need not wait for unknown clients. So attackers can lock out neither the owner of an account nor others behind the
 * same address. Both kinds take turns, address by address: one address may have registered many accounts.
 */
export class Attempts {
	readonly #clock: Clock;
	readonly #byAddress: RateLimiter;
	readonly #byAccount: RateLimiter;
	/** Addresses with accounts that have succeeded, the oldest first. */
	readonly #known = new Set<string>();
	readonly #turnsOfUnknown = new Turns();
	readonly #turnsOfKnown = new Turns();

	constructor(clock: Clock, { attemptsPerAddress, attemptsPerAccount }: GatewayLimits) {
		this.#clock = clock;
		this.#byAddress = new RateLimiter({ count: attemptsPerAddress, periodMs: 60_000 });
		this.#byAccount = new RateLimiter({ count: attemptsPerAccount, periodMs: 60_000 });
	}

	/**
	 * Runs an attempt.
	 *
	 * @param work Rejects when the attempt fails.
	 * @throws {FlotillaError} `FLOTILLA_RATE_LIMITED`: `details.retryAfterMs` says how long to wait.
	 *   `FLOTILLA_OVERLOADED`: too many wait.
	 */
	async run<T>(attempt: Attempt, work: () => Promise<T>): Promise<T> {
		const { address, exactAccount, tenant } = attempt;
		const account = JSON.stringify([attempt.account, tenant]);
		const client = `${exactAccount} ${address}`;
		const isKnown = this.#known.has(client);
		if (isKnown) this.#take(this.#byAccount, `${account} ${address}`);
		else {
			this.#take(this.#byAddress, address);
			this.#take(this.#byAccount, account);
		}
		const turns = isKnown ? this.#turnsOfKnown : this.#turnsOfUnknown;
		await turns.enter(address);
		try {
			const result = await work();
			this.#remember(client);
			return result;
		} finally {
			turns.leave();
		}
	}

	#take(limiter: RateLimiter, key: string): void {
		const retryAfterMs = limiter.take(key, this.#clock.monotonicMs());
		if (retryAfterMs === 0) return;
		const seconds = Math.ceil(retryAfterMs / 1_000);
		const message = `There were too many attempts. Try again in ${seconds} seconds.`;
		throw new FlotillaError('FLOTILLA_RATE_LIMITED', message, { details: { retryAfterMs } });
	}

	#remember(client: string): void {
		this.#known.delete(client);
		this.#known.add(client);
		if (this.#known.size <= fixedLimits.clientsKnown) return;
		const [oldest] = this.#known;
		if (oldest !== undefined) this.#known.delete(oldest);
	}
}

/**
 * An account in limits and logs: the beginning of the SHA-256 of its name in lower case. Operators can
 * compute it from a name, and the log contains no address of a person.
 */
export function accountDigest(name: unknown): string {
	return createHash('sha256').update(String(name).toLowerCase()).digest('hex').slice(0, 16);
}
