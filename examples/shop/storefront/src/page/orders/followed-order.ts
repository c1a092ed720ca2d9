import { signal } from '@preact/signals';
import type { Order } from '@shop/contracts';
import { useEffect, useState } from 'preact/hooks';
import { orders } from '../connection/clients.ts';
import { type Failure, failureOf } from '../connection/failure.ts';
import { returns, sleep } from '../connection/presence.ts';

interface FollowedOrder {
	/** The last known state of the order. */
	readonly order?: Order;
	/** Whether `order` is the current state. */
	readonly isLive: boolean;
	/** Why the last stream failed. Only a rejection is final. */
	readonly failure?: Failure | undefined;
}

const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => {
	isVisible.value = !document.hidden;
});

/** Whether the order can no longer change. A confirmed order can still be cancelled. */
export function isFinal({ status }: Order): boolean {
	return status === 'rejected' || status === 'cancelled';
}

/**
 * Follows an order live. Opens a new stream when one breaks. Hidden tabs do not follow it: a
 * browser opens at most six connections to one shop, and background tabs could use all of them.
 */
export function useFollowedOrder(id: string): FollowedOrder {
	const [seen, setSeen] = useState<FollowedOrder>({ isLive: false });
	const show = (change: FollowedOrder): void => setSeen((before) => ({ ...before, ...change }));
	const follow = async (signal: AbortSignal): Promise<void> => {
		while (!signal.aborted) {
			try {
				for await (const order of orders.watch({ id }, { signal })) {
					show({ order, isLive: true, failure: undefined });
					if (isFinal(order)) return;
				}
			} catch (error) {
				const failure = failureOf(error);
				if (!signal.aborted) show({ isLive: false, failure });
				if (failure.kind === 'rejected') return;
			}
			if (!signal.aborted) show({ isLive: false });
			await sleep();
		}
	};
	useEffect(() => {
		const view = new AbortController();
		if (isVisible.value) void follow(view.signal);
		return () => view.abort();
	}, [id, isVisible.value, returns.value]);
	return seen;
}
