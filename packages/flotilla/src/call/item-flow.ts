import type { Cancellation } from '../context/cancellation.ts';
import type { IncomingRequest } from '../transport/incoming-request.ts';

/** Limits the items of a streaming result to what its reader requests and the connection can take. */
export class ItemFlow {
	readonly #request: IncomingRequest;
	readonly #cancellation: Cancellation;
	#credit: number;
	#wake: (() => void) | undefined;

	/** @param credit The number of items that may be sent at first. */
	constructor(request: IncomingRequest, cancellation: Cancellation, credit: number) {
		this.#request = request;
		this.#cancellation = cancellation;
		this.#credit = credit;
		const wake = (): void => this.#wake?.();
		const add = (items: number): void => {
			this.#credit += items;
			wake();
		};
		request.onCredit = add;
		request.onRelease = wake;
		cancellation.subscribe(wake);
	}

	/** Whether one more item may be sent; false when the reader has cancelled. Returns a promise only if it has to wait. */
	permit(): boolean | Promise<boolean> {
		if (this.#cancellation.reason !== undefined) return false;
		if (this.#credit < 1 || this.#request.isHeld) return this.#permitLater();
		this.#credit -= 1;
		return true;
	}

	async #permitLater(): Promise<boolean> {
		while ((this.#credit < 1 || this.#request.isHeld) && this.#cancellation.reason === undefined) {
			await new Promise<void>((resolve) => {
				this.#wake = resolve;
			});
		}
		return this.permit();
	}
}
