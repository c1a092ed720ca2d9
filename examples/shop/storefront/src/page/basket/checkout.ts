import { signal } from '@preact/signals';
import type { NewOrder, Order } from '@shop/contracts';
import { isDeclaredError, isFlotillaError } from 'flotilla/client';

/** An order that is about to be sent or was sent, and has no known outcome yet. */
export interface Attempt {
	/** The shop places one order for each key, no matter how often it is sent. */
	readonly idempotencyKey: string;
	readonly lines: NewOrder['lines'];
	/** The email of the customer. A key is valid for one customer only. */
	readonly customer: string;
	readonly startedAtMs: number;
	/** Whether a request ended without a response: the order may exist. */
	readonly isUnsure: boolean;
}

interface CheckoutParts {
	place(order: NewOrder, idempotencyKey: string): Promise<Order>;
	readonly storage: Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>;
	nowMs(): number;
	newKey(): string;
}

const KEY = 'order-attempt';

/** The shop forgets a key after seven days. Sent later, it would place a second order. */
const ATTEMPT_AGE_MAX_MS = 6 * 24 * 60 * 60 * 1_000;

/**
 * Places each order once. The attempt and its idempotency key are stored before the order is sent,
 * and removed when the outcome is known. A double click, a lost response and a reload therefore all
 * lead to the same order.
 */
export class Checkout {
	readonly #parts: CheckoutParts;
	readonly isPlacing = signal(false);
	readonly #attempt = signal<Attempt | undefined>(undefined);
	#placing: Promise<Order> | undefined;

	constructor(parts: CheckoutParts) {
		this.#parts = parts;
		this.#attempt.value = this.#stored();
	}

	/** Returns the open attempt of this customer. */
	openFor(customer: string): Attempt | undefined {
		const attempt = this.#attempt.value;
		if (attempt?.customer.toLowerCase() !== customer) return undefined;
		return this.#parts.nowMs() - attempt.startedAtMs < ATTEMPT_AGE_MAX_MS ? attempt : undefined;
	}

	/**
	 * Places an order. If an attempt is open, sends that one again and ignores `lines`.
	 *
	 * @throws What `place` throws. The attempt stays open unless the error proves that there is no order.
	 */
	place(lines: NewOrder['lines'], customer: string): Promise<Order> {
		this.#placing ??= this.#place(lines, customer).finally(() => {
			this.#placing = undefined;
		});
		return this.#placing;
	}

	async #place(lines: NewOrder['lines'], customer: string): Promise<Order> {
		const { nowMs, newKey, place } = this.#parts;
		// Another tab may have sent the order, or received its response.
		this.#attempt.value = this.#stored();
		const attempt = this.openFor(customer) ?? {
			idempotencyKey: newKey(),
			lines,
			customer,
			startedAtMs: nowMs(),
			isUnsure: false,
		};
		this.#store(attempt);
		this.isPlacing.value = true;
		try {
			const order = await place({ lines: attempt.lines }, attempt.idempotencyKey);
			this.#store(undefined);
			return order;
		} catch (error) {
			// The shop has recorded this response under the key, and would repeat it.
			const isResponse =
				isDeclaredError(error) || isFlotillaError(error, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED');
			const hadNoEffect = isFlotillaError(error) && error.effect === 'none' && !attempt.isUnsure;
			this.#store(isResponse || hadNoEffect ? undefined : { ...attempt, isUnsure: true });
			throw error;
		} finally {
			this.isPlacing.value = false;
		}
	}

	#store(attempt: Attempt | undefined): void {
		if (attempt === undefined) this.#parts.storage.removeItem(KEY);
		else this.#parts.storage.setItem(KEY, JSON.stringify(attempt));
		this.#attempt.value = attempt;
	}

	/** Reads the stored attempt. The page that stored it never got a response. */
	#stored(): Attempt | undefined {
		const text = this.#parts.storage.getItem(KEY);
		return text === null ? undefined : { ...JSON.parse(text), isUnsure: true };
	}
}
