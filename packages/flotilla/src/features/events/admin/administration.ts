import { type Administration, administerServices } from '../../../admin/administer.ts';
import { type AdministeredQueue, readQueue } from '../../../admin/administered-queue.ts';
import type { Listing, Pager } from '../../../admin/page.ts';
import { tenantOf } from '../../../context/origin.ts';
import { givenId, storedId } from '../../../context/tenant-ids.ts';
import { isOfAnyTenant } from '../../../database/migrations/tenant-ids.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import {
	EventsAdmin,
	type LogFilter,
	type LoggedEvent,
	type ReaderStatus,
} from './admin-contract.ts';
import { columns, toEvent } from '../store/log.ts';
import { countBacklog } from '../store/parked.ts';
import { listReaders } from '../store/readers.ts';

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
	{ key, last }: LogFilter,
	page: Pager,
): Promise<Listing<LoggedEvent>> {
	const ofKey =
		key === undefined
			? sql``
			: sql`and (ordering_key = ${storedId(undefined, key)} or ${isOfAnyTenant(sql`ordering_key`, key)})`;
	const after =
		page.after === undefined && last !== undefined
			? sql`coalesce((
				select position from flotilla_log where position is not null ${ofKey}
				order by position desc limit 1 offset ${last}), 0)`
			: Number(page.after?.[1] ?? 0);
	const { rows } = await session.query(sql`
		select ${columns} from flotilla_log where position > ${after} ${ofKey}
		order by position limit ${page.count}`);
	const events = rows.map(toEvent).map((event) => ({
		...event,
		orderingKey: givenId(event.orderingKey),
		tenant: tenantOf(event.context),
	}));
	return page.of(events, ({ emittedAtMs, position }) => [emittedAtMs, position]);
}
