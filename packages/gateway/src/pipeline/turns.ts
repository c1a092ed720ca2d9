import { FlotillaError } from 'flotilla';
import { fixedLimits } from '../limits.ts';

/** Lets a few attempts run at once. The others wait, and each address has its turn. */
export class Turns {
	#inFlight = 0;
	/** Those that wait for their turn, by address. */
	readonly #waiting = new Map<string, (() => void)[]>();
	#waitingCount = 0;

	/**
	 * Resolves when an attempt from this address may run. It runs until `leave`.
	 *
	 * @throws {FlotillaError} `FLOTILLA_OVERLOADED`: too many wait already, in all or from this address.
	 */
	async enter(address: string): Promise<void> {
		if (this.#inFlight < fixedLimits.attemptsInFlight) {
			this.#inFlight++;
			return;
		}
		const others = this.#waiting.get(address) ?? [];
		const isFull = this.#waitingCount >= fixedLimits.attemptsWaiting;
		if (isFull || others.length >= fixedLimits.attemptsWaiting / 2) {
			const message = `${this.#waitingCount} attempts are waiting already.`;
			throw new FlotillaError('FLOTILLA_OVERLOADED', message);
		}
		this.#waitingCount++;
		this.#waiting.set(address, others);
		await new Promise<void>((resolve) => others.push(resolve));
	}

	/** Hands the place to the address whose turn it is. */
	leave(): void {
		const [next] = this.#waiting;
		if (next === undefined) {
			this.#inFlight--;
			return;
		}
		const [address, [proceed, ...others]] = next;
		this.#waiting.delete(address);
		if (others.length > 0) this.#waiting.set(address, others);
		this.#waitingCount--;
		proceed?.();
	}
}
