import type { Verdict } from '../verdict.ts';
import { violation } from '../violation.ts';

/** A message that was sent. */
export interface Sent {
	readonly id: string | number;
	/** Messages of the same ordering key must arrive in the order in which they were sent. */
	readonly key: string | number;
	/** Whether the sender got a confirmation. */
	readonly isAcknowledged: boolean;
}

/** A message that arrived, in the order of arrival. */
export interface Received {
	readonly id: string | number;
	/** The receiver, if several share the messages: each has its own order. */
	readonly receiver?: string | number;
}

/** The guarantees of a queue or stream, besides losing no message. */
export interface DeliveryGuarantees {
	/** Whether a message may arrive more than once. Default: `false`. */
	readonly mayRepeat?: boolean;
	/** Whether messages of a key may overtake each other. Default: `false`. */
	readonly mayReorder?: boolean;
	/** Whether the receiver had enough time to receive everything. Default: `true`. */
	readonly isComplete?: boolean;
}

/**
 * Checks the deliveries of a queue or an event stream: it delivers every acknowledged message, none
 * that was not sent, none twice, and those of a key in order. Duplicates do not affect the order:
 * only the first delivery counts. Message ids must be unique.
 *
 * @param sent The sent messages, in the order of sending for each key.
 */
export function checkDelivery(
	sent: readonly Sent[],
	received: readonly Received[],
	{ mayRepeat = false, mayReorder = false, isComplete = true }: DeliveryGuarantees = {},
): Verdict {
	const places = new Map(sent.map((message, place) => [message.id, { ...message, place }]));
	const arrived = new Set<string | number>();
	const lastOfKey = new Map<string, { readonly id: string | number; readonly place: number }>();
	for (const { id, receiver = '' } of received) {
		const message = places.get(id);
		if (message === undefined) {
			return violation('invented', `the message ${id} was received, but never sent`, []);
		}
		if (arrived.has(id)) {
			if (mayRepeat) continue;
			return violation('repeated', `the message ${id} was received twice`, []);
		}
		arrived.add(id);
		const order = JSON.stringify([receiver, message.key]);
		const last = lastOfKey.get(order);
		if (last !== undefined && last.place > message.place && !mayReorder) {
			const lines = [`${id} was sent before ${last.id}, and received after it`];
			return violation('reordered', `messages of the key ${message.key} changed places`, lines);
		}
		lastOfKey.set(order, message);
	}
	const lost = sent.filter(({ id, isAcknowledged }) => isAcknowledged && !arrived.has(id));
	if (!isComplete || lost.length === 0) return { verdict: 'ok' };
	const lines = lost.map(({ id, key }) => `${id}, of the key ${key}`);
	return violation('lost', 'messages were acknowledged and never received', lines);
}
