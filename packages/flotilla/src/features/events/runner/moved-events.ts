import { readersOfCopy } from '../model/moved-events.ts';
import type { Subscriber } from './reader-parts.ts';

/** Skips the copies that a move has made for other subscribers. */
export function withoutOthersCopies(subscriber: Subscriber): Subscriber {
	const { service } = subscriber;
	return {
		service,
		deliver: async (event, isFirst) => {
			const readers = readersOfCopy(event.context);
			if (readers === undefined) await subscriber.deliver(event, isFirst);
			else if (readers.includes(service)) await subscriber.deliver(event, false);
		},
	};
}
