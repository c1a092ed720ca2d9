import {
	type AdministeredQueue,
	changeQueue,
	readQueue,
} from '../../../admin/administered-queue.ts';
import { type FailedWorkStores, failedWorkStores } from '../../../admin/failed-work-store.ts';
import { readOrigin } from '../../../context/origin.ts';
import {
	discardEvent,
	findFailed,
	listFailed,
	retryFailed,
	subscribedKey,
} from '../store/failed-events.ts';

/** The events that hold up parked keys. @param logs By name of the emitting service. */
export function failedEvents(logs: ReadonlyMap<string, AdministeredQueue>): FailedWorkStores {
	return failedWorkStores('event', logs, (log) => ({
		list: (filter, page) => readQueue(log, (session) => listFailed(session, filter, page)),
		details: async (id) => {
			const found = await readQueue(log, async (session) =>
				findFailed(session, await subscribedKey(session, id)),
			);
			if (found === undefined) return {};
			const { data, context } = found.event;
			return { payload: JSON.parse(data), traceId: readOrigin(context).trace?.traceId };
		},
		retry: async (ids) => {
			await changeQueue(log, (session) => retryFailed(session, ids));
			return [];
		},
		discard: async (id) => {
			const event = await changeQueue(log, async (session) =>
				discardEvent(session, await subscribedKey(session, id)),
			);
			return event !== undefined;
		},
	}));
}
