import { setBased } from '../../../database/statements/set-based.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import type { ParkedState } from '../model/key-life.ts';
import { neverMs, type ParkedKey } from '../model/parked-key.ts';
import { keyHash, type Share } from '../model/share.ts';
import { columns, isOneOf, newestPosition, toEvent } from './log.ts';
import { isRowInShare } from './shares.ts';
import { readEventsOfKey } from './unread-events.ts';

/** Parks a key, or records another failure of a parked one, unless an operator has discarded that event by now. */
export async function parkKey(
	session: SqlSession,
	reader: string,
	{ key, position, attempts, nextAtMs, error }: ParkedKey,
): Promise<void> {
	await session.query(sql`
		insert into flotilla_parked (reader, ordering_key, key_hash, position, attempts, next_at_ms, error)
		values (${reader}, ${key}, ${keyHash(key)}, ${position}, ${attempts}, ${nextAtMs}, ${error})
		on conflict (reader, ordering_key) do update set
			position = excluded.position, attempts = excluded.attempts, next_at_ms = excluded.next_at_ms,
			error = excluded.error
		where excluded.position >= flotilla_parked.position`);
}

/** Lists the parked keys of a reader in the order in which they are due. */
export async function listParked(
	session: SqlSession,
	reader: string,
	count: number,
	share?: Share,
): Promise<readonly ParkedKey[]> {
	const { rows } = await session.query(sql`
		select ordering_key, position, attempts, next_at_ms, error from flotilla_parked
		where reader = ${reader} and ${isRowInShare(share)} order by next_at_ms, ordering_key limit ${count}`);
	return rows.map(toParkedKey);
}

function toParkedKey(row: SqlRow): ParkedKey {
	return {
		key: String(row.ordering_key),
		position: Number(row.position),
		attempts: Number(row.attempts),
		nextAtMs: Number(row.next_at_ms),
		error: String(row.error),
	};
}

/** A parked key of a reader, and the addresses of the events that the reader wants; at least one. */
export interface KeyOfReader {
	readonly reader: string;
	readonly key: string;
	readonly events: readonly string[];
}

function missedPositions({ reader, key, events }: KeyOfReader): Sql {
	return sql`
		select position from flotilla_missed
		where reader = ${reader} and ordering_key = ${key} and event in (${list(events)})`;
}

/** Reads the next events of a parked key: those that the reader has missed, or else those of the range. */
export async function readParked(
	session: SqlSession,
	range: KeyOfReader & { readonly from: number; readonly until: number; readonly count: number },
): Promise<readonly StoredEvent[]> {
	const { rows } = await session.query(sql`
		select ${columns} from flotilla_log
		where position in (${missedPositions(range)} order by position limit ${range.count})
		order by position`);
	return rows.length > 0 ? rows.map(toEvent) : readEventsOfKey(session, range);
}

/** Records that a reader has seen an event that it had missed. */
export async function removeMissed(
	session: SqlSession,
	reader: string,
	{ orderingKey, position }: StoredEvent,
): Promise<void> {
	await session.query(sql`
		delete from flotilla_missed
		where reader = ${reader} and ordering_key = ${orderingKey} and position = ${position}`);
}

/** Records the parked events of a subscription that ends as missed, because their keys continue without them. */
export async function setParkedAside(
	session: SqlSession,
	reader: string,
	event: string,
): Promise<void> {
	await session.query(
		setBased(sql`
		insert into flotilla_missed (reader, ordering_key, position, event)
		select reader, waiting.ordering_key, waiting.position, cast(${event} as text)
		from flotilla_parked as parked join flotilla_log as waiting
			on waiting.ordering_key = parked.ordering_key and waiting.position >= parked.position
		where reader = ${reader} and ${isOneOf([event])}
		on conflict do nothing`),
	);
}

/** The work that waits for a subscriber. */
interface Backlog {
	/** The events after its position, so without those of parked keys. Beyond `eventLimits.countedEvents` it is an estimate, and never 0. */
	readonly waiting: number;
	/** The time when the oldest of them was emitted; `undefined` when none waits. */
	readonly oldestAtMs: number | undefined;
	/** The number of its parked keys in each state. */
	readonly keys: Readonly<Record<ParkedState, number>>;
}

export async function countBacklog(
	session: SqlSession,
	{
		reader,
		events,
		position,
	}: { readonly reader: string; readonly events: readonly string[]; readonly position: number },
): Promise<Backlog> {
	// The cursor of a reader without subscriptions stays behind, so the range would be the whole log.
	const after = events.length === 0 ? Number.MAX_SAFE_INTEGER : position;
	const { rows } = await session.query(sql`
		select * from (
			select count(wanted_ms) as events, min(wanted_ms) as oldest, count(*) as counted, max(position) as last,
				${newestPosition} as newest
			from (
				select position, case when ${isOneOf(events)} then emitted_at_ms end as wanted_ms from flotilla_log
				where position > ${after} order by position limit ${eventLimits.countedEvents}) as first
		) as logged, (
			select count(case when attempts > 0 and next_at_ms <> ${neverMs} then 1 end) as retrying,
				count(case when attempts > 0 and next_at_ms = ${neverMs} then 1 end) as failed,
				count(case when attempts = 0 then 1 end) as backlogged
			from flotilla_parked where reader = ${reader}
		) as parked`);
	const { oldest, counted, last, newest, retrying, failed, backlogged, ...row } = rows[0] as SqlRow;
	const wanted = Number(row.events);
	const uncounted =
		Number(counted) < eventLimits.countedEvents ? 0 : Math.max(0, Number(newest) - Number(last));
	const estimated =
		uncounted && Math.ceil((uncounted * Math.max(wanted, 1)) / (Number(last) - after));
	return {
		waiting: wanted + estimated,
		oldestAtMs: oldest === null ? undefined : Number(oldest),
		keys: { retrying: Number(retrying), failed: Number(failed), backlogged: Number(backlogged) },
	};
}

/** Makes the parked keys of a reader due, except those that wait for an operator. */
export async function retryParked(session: SqlSession, reader: string): Promise<void> {
	await session.query(
		setBased(sql`
		update flotilla_parked set next_at_ms = 0 where reader = ${reader} and next_at_ms <> ${neverMs}`),
	);
}

/**
 * Releases a parked key. The reader must have seen its events up to the cursor. The key stays if the reader has
 * subscribed to more events in the meantime, which a former holder of the lease may not know.
 */
export async function releaseKey(
	session: SqlSession,
	{ reader, key, events }: KeyOfReader,
): Promise<void> {
	await session.query(sql`
		delete from flotilla_parked where reader = ${reader} and ordering_key = ${key} and exists (
			select 1 from flotilla_readers
			where reader = ${reader} and cursor_events = ${JSON.stringify(events)})`);
}
