import { type Administration, administerServices } from '../../../admin/administer.ts';
import { type AdministeredQueue, readQueue } from '../../../admin/administered-queue.ts';
import type { Listing, Pager } from '../../../admin/page.ts';
import { tenantOf } from '../../../context/origin.ts';
import { givenId } from '../../../context/tenant-ids.ts';
import type { SqlSession } from '../../../host/database.ts';
import { listEvents } from '../store/log-listing.ts';
import { countBacklog } from '../store/parked.ts';
import { listReaders } from '../store/readers.ts';
import {
	EventsAdmin,
	type LogFilter,
	type LoggedEvent,
	type ReaderStatus,
} from './admin-contract.ts';

/** Implements `EventsAdmin`. @param logs By name of the emitting service. */
export function administerEvents(logs: ReadonlyMap<string, AdministeredQueue>): Administration {
	return administerServices(EventsAdmin, logs, (log) => ({
		queries: {
			readers: async (_, page) =>
				page.slice(await readQueue(log, readerStates), ({ reader }) => [reader]),
			log: (filter, page) => readQueue(log, (session) => readLog(session, filter, page)),
		},
	}));
}

async function readerStates(session: SqlSession): Promise<readonly ReaderStatus[]> {
	const states: ReaderStatus[] = [];
	for (const { reader, events = [], position, renewedAtMs } of await listReaders(session)) {
		const { keys, ...logged } = await countBacklog(session, { reader, events, position });
		const parked = { failedKeys: keys.retrying + keys.failed, backloggedKeys: keys.backlogged };
		states.push({ reader, ...logged, ...parked, position, renewedAtMs });
	}
	return states;
}

/** Each log is read by position. The time in the sort key only interleaves the logs of several services. */
async function readLog(
	session: SqlSession,
	filter: LogFilter,
	page: Pager,
): Promise<Listing<LoggedEvent>> {
	const after = page.after && Number(page.after[1] ?? 0);
	const stored = await listEvents(session, { ...filter, after, count: page.count });
	const events = stored.map((event) => ({
		...event,
		orderingKey: givenId(event.orderingKey),
		tenant: tenantOf(event.context),
	}));
	return page.of(events, ({ emittedAtMs, position }) => [emittedAtMs, position]);
}
