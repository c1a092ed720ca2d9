import { issue } from '../../database/issue.ts';
import { list, type Sql, sql } from '../../database/sql.ts';
import type { SqlRow, SqlSession } from '../../host/database.ts';
import { eventLimits } from './limits.ts';
import { deleteUntil } from './log-start.ts';

/** An event as emitted by its transaction. */
export interface LogEvent {
	readonly id: string;
	/** The address of the event: `orders@1/placed`. */
	readonly event: string;
	readonly orderingKey: string;
	/** The data in wire form, as JSON. */
	readonly data: string;
	/** The schema version of the data, from 1; absent if an earlier release stored it and the version is unknown. */
	readonly schemaVersion?: number | undefined;
	/** The trace and principal of the emitting call, as JSON. */
	readonly context: string;
	readonly emittedAtMs: number;
	/** The owner of `personal`. */
	readonly person?: string;
	/** The personal fields, encrypted. `data` lacks them: see `revealPersonal`. */
	readonly personal?: string;
}

/** An event of an aggregate. The log keeps it forever. */
export interface StreamEvent extends LogEvent {
	/** The name of the aggregate and an id: `order/17`. */
	readonly stream: string;
	/** Its number in the stream: 1, 2, 3 and so on. */
	readonly version: number;
	/** Covers this event and all earlier ones of the stream. */
	readonly hash: string;
}

type AppendedEvent = LogEvent & Partial<StreamEvent>;

export interface StoredEvent extends LogEvent {
	/** The position in commit order: 1, 2, 3 and so on, without gaps. */
	readonly position: number;
}

/** The name in the address of an event. It outlives the version of the contract. */
export function eventName(address: string): string {
	return address.slice(address.indexOf('/') + 1);
}

export const newestPosition: Sql = sql`(select coalesce(max(position), 0) from flotilla_log)`;

/** A row of an earlier release has version 1 if its event had no upcaster at the upgrade. */
const schemaVersion = sql`coalesce(schema_version, (
	select min(first_version) from flotilla_schema_versions where flotilla_log.event like address and first_version = 1
)) as schema_version`;

/** Rows per insert statement, to save round trips. */
const rowsAtOnce = 100;

/**
 * Appends events in the transaction that emits them. If a statement fails, the transaction fails.
 *
 * @param isShared Whether other processes write to the same database: then the events get their positions
 *   after the commit, from `numberEvents`.
 * @returns The events with their positions; none on a shared database.
 */
export async function appendEvents(
	session: SqlSession,
	events: readonly AppendedEvent[],
	isShared: boolean,
): Promise<readonly StoredEvent[]> {
	// The statement computes the position, because that of a prepared transaction runs again later.
	const [position, atOnce] = isShared ? [sql`null`, rowsAtOnce] : [sql`${newestPosition} + 1`, 1];
	for (let first = 0; first < events.length; first += atOnce) {
		const rows = events.slice(first, first + atOnce).map((event) => rowOf(position, event));
		issue(
			session,
			sql`
			insert into flotilla_log (position, id, event, ordering_key, data, context, emitted_at_ms,
				stream, version, hash, person, personal, schema_version)
			values ${rows.reduce((left, row) => sql`${left}, ${row}`)}`,
		);
	}
	if (isShared) return [];
	// SQLite builds a table for `returning`, which costs more than this statement.
	const { rows } = await session.query(sql`select ${newestPosition} as newest`);
	const first = Number(rows[0]?.newest) - events.length + 1;
	return events.map((event, index) => ({ ...event, position: first + index }));
}

function rowOf(position: Sql, event: AppendedEvent): Sql {
	const { id, event: address, orderingKey, data, context, emittedAtMs } = event;
	return sql`(${position}, ${id}, ${address}, ${orderingKey}, ${data}, ${context}, ${emittedAtMs},
		${event.stream}, ${event.version}, ${event.hash}, ${event.person}, ${event.personal}, ${event.schemaVersion})`;
}

/** A limit as text. SQLite compiles a statement again each time that a parameter limits it. */
function limitTo(count: number): Sql {
	const text = [`limit ${count}`];
	return sql(Object.assign(text, { raw: text }));
}

const numberedAtOnce = limitTo(eventLimits.numberingBatchSize);
const readAtOnce = limitTo(eventLimits.readBatchSize);

/** Whether committed events have no position yet. This read is cheaper than a needless transaction. */
export async function hasUnnumbered(session: SqlSession): Promise<boolean> {
	const { rows } = await session.query(
		sql`select 1 as found from flotilla_log where position is null limit 1`,
	);
	return rows.length > 0;
}

/**
 * Gives positions to the events that have committed since the last time. Transactions may commit in
 * another order than they wrote, so a position that is given at the insert could appear after a higher
 * one, and a reader would skip it.
 *
 * Two instances that do this at once number the same rows from the same start. One of them then waits for
 * the other, and skips those rows or fails on the unique index; neither leaves a gap.
 *
 * @returns These events in order; `eventLimits.numberingBatchSize` of them: there may be more.
 */
export async function numberEvents(session: SqlSession): Promise<readonly StoredEvent[]> {
	// PostgreSQL plans for a single event, and would compare each one of a burst with 512 others. `materialized`, `+ 0`,
	// `between` and `coalesce` make it find the events once, and then each row by its key. An engine test checks the plan.
	const { rows } = await session.query(sql`
		with next as materialized (
			select entry, row_number() over (order by entry)
				+ (select coalesce(max(position), 0) from flotilla_log) as position
			from (select entry from flotilla_log where position is null order by entry + 0 ${numberedAtOnce}) as first
		)
		update flotilla_log set position = next.position from next
		where flotilla_log.entry between next.entry and next.entry and coalesce(flotilla_log.position, 0) = 0
		returning flotilla_log.position, id, event, ordering_key, data, context, emitted_at_ms, person, personal,
			${schemaVersion}`);
	return rows.map(toEvent).sort((left, right) => left.position - right.position);
}

export interface ReadRange {
	/** The name of the reader, whose parked keys are left out. */
	readonly reader: string;
	/** The addresses of the wanted events; at least one. */
	readonly events: readonly string[];
	readonly after: number;
	readonly count: number;
}

/** Events, and the position up to which the log was read, which may be beyond the last of them. */
export interface ReadEvents {
	readonly events: readonly StoredEvent[];
	readonly position: number;
}

/** Reads the next events for a reader, in order. */
export async function readEvents(
	session: SqlSession,
	{ reader, events, after, count }: ReadRange,
): Promise<ReadEvents> {
	const { rows } = await session.query(sql`
		select newest.position as newest, next.* from
			(select coalesce(max(position), 0) as position from flotilla_log) as newest
			left join (
				select ${columns} from flotilla_log
				where position > ${after} and event in (${list(events)}) and not exists (
					select 1 from flotilla_parked
					where reader = ${reader} and ordering_key = flotilla_log.ordering_key)
				order by position ${count === eventLimits.readBatchSize ? readAtOnce : sql`limit ${count}`}
			) as next on 1 = 1
		order by next.position`);
	const found = rows.filter((row) => row.position !== null).map(toEvent);
	const last = found.length < count ? Number(rows[0]?.newest) : found.at(-1)?.position;
	return { events: found, position: Math.max(after, last ?? 0) };
}

/** Reads the events of one ordering key from `from` to `until`, both included, in order. */
export async function readEventsOfKey(
	session: SqlSession,
	range: {
		readonly key: string;
		readonly events: readonly string[];
		readonly from: number;
		readonly until: number;
		readonly count: number;
	},
): Promise<readonly StoredEvent[]> {
	const { rows } = await session.query(sql`
		select ${columns} from flotilla_log
		where ordering_key = ${range.key} and position between ${range.from} and ${range.until}
			and event in (${list(range.events)})
		order by position limit ${range.count}`);
	return rows.map(toEvent);
}

/** Reads the first event of each type and schema version that a reader has yet to see, and the next one of each parked key. */
export async function firstWaiting(
	session: SqlSession,
	{ reader, events, after }: Omit<ReadRange, 'count'>,
): Promise<readonly StoredEvent[]> {
	const { rows } = await session.query(sql`
		select ${columns} from flotilla_log where position in (
			select min(position) from flotilla_log
			where position > ${after} and event in (${list(events)}) group by event, schema_version
			union select (
				select min(position) from flotilla_log
				where ordering_key = flotilla_parked.ordering_key and position >= flotilla_parked.position)
			from flotilla_parked where reader = ${reader})
		order by position`);
	return rows.map(toEvent);
}

export const columns: Sql = sql`position, id, event, ordering_key, data, context, emitted_at_ms, person, personal, ${schemaVersion}`;

export function toEvent(row: SqlRow): StoredEvent {
	return {
		position: Number(row.position),
		id: String(row.id),
		event: String(row.event),
		orderingKey: String(row.ordering_key),
		data: String(row.data),
		context: String(row.context),
		emittedAtMs: Number(row.emitted_at_ms),
		...(row.schema_version !== null && { schemaVersion: Number(row.schema_version) }),
		...(row.person !== null && { person: String(row.person) }),
		...(row.personal !== null && { personal: String(row.personal) }),
	};
}

/** The events that wait for a subscriber, without those of parked keys. */
export interface Backlog {
	readonly events: number;
	/** The time when the oldest was emitted; `undefined` when none waits. */
	readonly oldestMs: number | undefined;
}

export async function countWaiting(
	session: SqlSession,
	events: readonly string[],
	after: number,
): Promise<Backlog> {
	const { rows } = await session.query(sql`
		select count(*) as events, min(emitted_at_ms) as oldest from flotilla_log
		where position > ${after} and event in (${list(events)})`);
	const { events: count = 0, oldest = null } = rows[0] ?? {};
	return { events: Number(count), oldestMs: oldest === null ? undefined : Number(oldest) };
}

/**
 * Deletes events that are older than `beforeMs` and that no reader may still get. The newest one stays: it
 * determines the next position. The log stays forever from the first event of an aggregate on. Only a prefix is deleted, so
 * one position shows whether a stream has missed events.
 *
 * @returns How many; `eventLimits.sweepBatchSize`: there may be more.
 */
export async function deleteOldEvents(session: SqlSession, beforeMs: number): Promise<number> {
	const { rows } = await session.query(sql`
		select (select min(position) from flotilla_readers where events is null or events <> '{}') as read,
			(select min(position) - 1 from flotilla_parked) as parked,
			(select min(position) - 1 from flotilla_missed) as missed,
			(select min(position) from flotilla_start_points where reader <> '' and until_ms > 0) as expected`);
	const bounds = Object.values(rows[0] ?? {});
	const until = Math.min(...bounds.map((at) => (at === null ? Infinity : Number(at))));
	const oldest = sql`
		select position, stream, emitted_at_ms from flotilla_log where position is not null
		order by position limit ${eventLimits.sweepBatchSize}`;
	const old = await session.query(sql`
		select coalesce(max(position), 0) as position from (
			select position from flotilla_log
			where position <= ${Math.min(until, Number.MAX_SAFE_INTEGER)} and emitted_at_ms < ${beforeMs}
				and stream is null and position < coalesce(
					(select min(position) from (${oldest}) as oldest
						where stream is not null or emitted_at_ms >= ${beforeMs}),
					(select max(position) from flotilla_log))
			order by position limit ${eventLimits.sweepBatchSize}) as expired`);
	return deleteUntil(session, Number(old.rows[0]?.position));
}
