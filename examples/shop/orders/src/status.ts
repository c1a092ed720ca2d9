import type { OrderStatus, RejectionReason } from '@shop/contracts';

/** An event of another service about an order. */
export type CheckoutResult = 'captured' | 'declined' | 'outOfStock';

/** The final status of an order that is not cancelled. */
export type Verdict =
	| { readonly status: 'confirmed' }
	| { readonly status: 'rejected'; readonly reason: RejectionReason };

/**
 * Returns the status of an order after an event; `undefined` if it does not change.
 *
 * Only pending orders change. A cancelled order stays cancelled: its event makes the other services
 * undo their part, whatever they have done by then.
 */
export function statusAfter(status: OrderStatus, result: CheckoutResult): Verdict | undefined {
	if (status !== 'pending') return undefined;
	return result === 'captured' ? { status: 'confirmed' } : { status: 'rejected', reason: result };
}

/** Whether the status is final. A confirmed order can still be cancelled. */
export function isFinal(status: OrderStatus): boolean {
	return status === 'rejected' || status === 'cancelled';
}
