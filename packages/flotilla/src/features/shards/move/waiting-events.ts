import { sql } from '../../../database/statements/sql.ts';
import type { Dialect, SqlSession } from '../../../host/database.ts';
import { arrivalAddress } from '../../events/model/arrivals.ts';
import { asCopyFor, readersOfCopy } from '../../events/model/moved-events.ts';
import { neverMs } from '../../events/model/parked-key.ts';
import { appendEvents } from '../../events/store/append.ts';
import { columns, toEvent } from '../../events/store/log.ts';
import type { Move } from '../model/move-life.ts';
import { text } from '../store/sql-text.ts';
import { hasOrigin } from './parcels.ts';
import type { Passage } from './tenant-rows.ts';

/** Events are read by their entries, so many at once. */
const PAGE = 200;

/**
 * Appends a copy of each event of a tenant that a subscriber may not have seen: see `moved-events.ts`. The source goes on delivering,
 * so one statement reads which readers wait for which events. An event that is gone after that has reached them all.
 */
export async function copyWaitingEvents(
	{ source, target, copied }: Passage,
	tenant: string,
	dialect: Dialect,
): Promise<void> {
	const isOwn = text(hasOrigin(tenant, dialect));
	const { rows } = await source.query(sql`
		with readers as (select reader, position from flotilla_readers where events is null or events <> '{}')
		select entry, reader from (
			select entry, log.position, reader from flotilla_log as log join readers on log.position > readers.position
			where log.position > (select min(position) from readers) and ${isOwn}
			union select entry, log.position, reader from flotilla_log as log, readers where log.position is null and ${isOwn}
			union select entry, log.position, reader from flotilla_parked as parked join flotilla_log as log
				on log.ordering_key = parked.ordering_key and log.position >= parked.position where ${isOwn}
			union select entry, log.position, reader from flotilla_missed as missed join flotilla_log as log
				on log.position = missed.position where ${isOwn}
		) as waiting order by position is null, position, entry`);
	const waiting = [...Map.groupBy(rows, ({ entry }) => Number(entry))];
	for (let first = 0; first < waiting.length; first += PAGE) {
		const page = waiting.slice(first, first + PAGE);
		const entries = text(page.map(([entry]) => entry).join(', '));
		const found = await source.query(
			sql`select entry, ${columns} from flotilla_log where entry in (${entries})`,
		);
		const events = new Map(found.rows.map((row) => [Number(row.entry), toEvent(row)]));
		const copies = page.flatMap(([entry, waits]) => {
			const event = events.get(entry);
			if (event === undefined) return [];
			const readers = waits.map(({ reader }) => String(reader));
			const wanted = readers.filter((one) => readersOfCopy(event.context)?.includes(one) ?? true);
			return wanted.length === 0 ? [] : { ...event, context: asCopyFor(event.context, wanted) };
		});
		await appendEvents(target, copies, true);
		copied(copies.length);
	}
}

/** Appends the marker that orders the tenant's events for readers of all logs: see `arrivals.ts`. */
export async function markArrival(
	{ source, target }: Passage,
	{ source: shard, version }: Move,
	nowMs: number,
): Promise<void> {
	const { rows } = await source.query(
		sql`select coalesce(max(position), 0) as last from flotilla_log`,
	);
	const data = JSON.stringify({ shard, end: Number(rows[0]?.last) });
	const marker = {
		id: `move-${version}`,
		event: arrivalAddress,
		orderingKey: arrivalAddress,
		data,
		context: '{}',
		emittedAtMs: nowMs,
	};
	await appendEvents(target, [marker], true);
}

/** Finds a subscriber for which an event of the tenant has failed. An operator would have to decide about it on both shards. */
export async function findFailedEvent(
	session: SqlSession,
	tenant: string,
	dialect: Dialect,
): Promise<string | undefined> {
	const { rows } = await session.query(sql`
		select reader from flotilla_parked as parked join flotilla_log as log
			on log.ordering_key = parked.ordering_key and log.position >= parked.position
		where next_at_ms = ${neverMs} and ${text(hasOrigin(tenant, dialect))} limit 1`);
	return rows[0] && String(rows[0].reader);
}
