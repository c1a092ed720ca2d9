import { FlotillaError } from 'flotilla';
import { identityOf } from 'flotilla/internal';
import type { Sender } from '../credentials/credentials.ts';
import type { Reachable } from '../reachable.ts';
import type { RateCounter, RateUse } from './rate-counter.ts';
import { type CountedRate, rateInWords } from './request-rate.ts';

/** The rates that a request has used, for the headers of its response. */
export type UsedRates = Map<CountedRate, RateUse>;

/** Notes of the rates about a request. */
export interface RateRecord {
	/** The rates that the request has used; `undefined` for none. */
	rates: UsedRates | undefined;
	/** Whether its next call has been counted for its address already. */
	isPrepaid?: boolean;
}

/** The rates of a gateway. */
export class Rates {
	readonly #ofAddresses: readonly CountedRate[];
	readonly #ofCallers: readonly CountedRate[];
	readonly #counter: RateCounter;

	constructor(rates: readonly CountedRate[], counter: RateCounter) {
		this.#ofAddresses = rates.filter(({ by }) => by === 'address');
		this.#ofCallers = rates.filter(({ by }) => by !== 'address');
		this.#counter = counter;
	}

	/** Whether there is no rate, so that a call need not wait for a count. */
	get isEmpty(): boolean {
		return this.#ofAddresses.length + this.#ofCallers.length === 0;
	}

	/** Other rates on the same counter. A rate with the same name and numbers keeps its counts. */
	with(rates: readonly CountedRate[]): Rates {
		return new Rates(rates, this.#counter);
	}

	/**
	 * Counts a call by its address, before its credentials are checked.
	 *
	 * @throws {FlotillaError} `FLOTILLA_RATE_LIMITED`: `details.retryAfterMs` says how long to wait.
	 */
	async countAddress(
		operation: Reachable,
		{ address, record }: { address: string; record: RateRecord },
	): Promise<void> {
		const { isPrepaid } = record;
		record.isPrepaid = false;
		for (const rate of this.#ofAddresses) {
			if (isPrepaid && rate.operations === undefined) continue;
			await this.#count(rate, operation, address, record);
		}
	}

	/**
	 * Counts a call by its principal, its API key and its operation.
	 *
	 * @throws {FlotillaError} `FLOTILLA_RATE_LIMITED`: `details.retryAfterMs` says how long to wait.
	 */
	async countCaller(
		operation: Reachable,
		sender: Sender | undefined,
		record: RateRecord,
	): Promise<void> {
		// An expired token may be stolen, so it must not use up the rates of valid ones.
		const prefix = sender?.hasExpired ? 'expired ' : '';
		for (const rate of this.#ofCallers) {
			const client = clientOf(rate, operation, sender);
			if (client !== undefined) await this.#count(rate, operation, prefix + client, record);
		}
	}

	async #count(
		rate: CountedRate,
		operation: Reachable,
		client: string,
		record: RateRecord,
	): Promise<void> {
		if (rate.operations?.has(operation) === false) return;
		const use = await this.#counter.take(rate, client);
		record.rates ??= new Map();
		record.rates.set(rate, use);
		if (use.waitMs === 0) return;
		const message = `${rateInWords(rate)}. Try again in ${Math.ceil(use.waitMs / 1_000)} seconds.`;
		throw new FlotillaError('FLOTILLA_RATE_LIMITED', message, {
			details: { retryAfterMs: use.waitMs },
		});
	}

	close(): Promise<void> {
		return this.#counter.close();
	}
}

/** The text by which a rate counts a call; `undefined` when it does not. */
function clientOf(
	{ by }: CountedRate,
	operation: Reachable,
	sender: Sender | undefined,
): string | undefined {
	if (by === 'operation') return operation.address;
	if (by === 'apiKey') return sender?.apiKey;
	return sender && identityOf(sender.principal);
}

/**
 * The headers that report its rates to a client.
 *
 * @see https://datatracker.ietf.org/doc/draft-ietf-httpapi-ratelimit-headers/12/
 */
export function rateHeaders(used: UsedRates): Readonly<Record<string, string>> {
	const policies: string[] = [];
	const limits: string[] = [];
	for (const [{ name, count, periodMs }, { waitMs, usedMs }] of used) {
		policies.push(`"${name}";q=${count};w=${periodMs / 1_000}`);
		// A part of a request is none. The margin is for rounding errors.
		const left = Math.floor(count * (1 - usedMs / periodMs) + 1e-6);
		const windowMs = waitMs > 0 ? waitMs : usedMs;
		limits.push(`"${name}";a=${Math.max(0, left)};w=${Math.ceil(windowMs / 1_000)}`);
	}
	return { 'ratelimit-policy': policies.join(', '), ratelimit: limits.join(', ') };
}
