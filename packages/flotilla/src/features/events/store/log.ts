import { lastingAddress } from '../../../context/identity.ts';
import type { LoggedType } from '../../../contract/compile-events.ts';
import { singleStatement } from '../../../database/session/single-statement.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession, Transactions } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import { deleteUntil } from './log-start.ts';
import { type Claim, ClaimLost, isClaimed, isInShare, mayBeInShare } from './shares.ts';

/** An event as emitted by its transaction. */
export interface LogEvent {
	readonly id: string;
	/** The address of the event: `orders@1/placed`. */
	readonly event: string;
	/** With its tenant: see `storedId`. */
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

/** A validated event. Its data still has the personal fields. */
export interface EmittedEvent {
	readonly type: LoggedType;
	readonly event: LogEvent;
	/** The tenant of its person. */
	readonly tenant: string | undefined;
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

export interface StoredEvent extends LogEvent {
	/** Positions increase in commit order, from 1. They may have gaps. */
	readonly position: number;
}

/** The name in the address of an event. It outlives the version of the contract. */
export function eventName(address: string): string {
	return address.slice(address.indexOf('/') + 1);
}

/** Whether the column `event` has one of these addresses, in any major version. The private events of aggregates have none. */
export function isOneOf(events: readonly string[]): Sql {
	const names = list(['', ...events.map((address) => `/${eventName(address)}`)]);
	return sql`(ltrim(event, '@0123456789-abcdefghijklmnopqrstuvwxyz') in (${names}) and event like '%@%')`;
}

/** Keep it a scalar subquery: in `from`, SQLite moves outer conditions into it, and then scans the whole log for the maximum. */
export const newestPosition: Sql = sql`(select coalesce(max(position), 0) from flotilla_log)`;

/** A row of an earlier release has version 1 if its event had no upcaster at the upgrade. */
const schemaVersion = sql`coalesce(schema_version, (
	select min(first_version) from flotilla_schema_versions where flotilla_log.event like address and first_version = 1
)) as schema_version`;

/** A limit as text. SQLite compiles a statement again each time that a parameter limits it. */
export function limitTo(count: number): Sql {
	const text = [`limit ${count}`];
	return sql(Object.assign(text, { raw: text }));
}

const readAtOnce = limitTo(eventLimits.readBatchSize);

export interface ReadRange {
	/** The name of the reader, whose parked keys are left out. */
	readonly reader: string;
	/** The lasting addresses of the wanted events; at least one. */
	readonly events: readonly string[];
	readonly after: number;
	readonly count: number;
	/** Limits the keys. A claim that another instance has taken over reads nothing. */
	readonly claim?: Claim | undefined;
}

/** Events, and the position up to which the log was read, which may be beyond the last of them. */
export interface ReadEvents {
	readonly events: readonly StoredEvent[];
	readonly position: number;
	/** Whether more may follow. */
	readonly isFull: boolean;
}

/**
 * Reads the next events for a reader, in order.
 *
 * @throws {ClaimLost}
 */
export async function readEvents(session: SqlSession, range: ReadRange): Promise<ReadEvents> {
	const { reader, claim } = range;
	const { rows } = await session.query(
		nextEvents(range, {
			selected: columns,
			isWanted: sql`not ${isParkedFor(sql`${reader}`)}`,
			isAllowed: isClaimed(reader, claim),
		}),
	);
	if (rows.length === 0) throw new ClaimLost();
	return toReadEvents(rows, range);
}

/**
 * Like `readEvents` for each range, in one statement. The ranges must have the same start, count and share.
 *
 * @returns `undefined` if the readers must read separately: one has lost its claim, or has parked the key of an event.
 */
async function readEventsTogether(
	session: SqlSession,
	ranges: readonly [ReadRange, ...ReadRange[]],
): Promise<readonly ReadEvents[] | undefined> {
	const range = { ...ranges[0], events: [...new Set(ranges.flatMap(({ events }) => events))] };
	const isParked = isParkedFor(list(ranges.map(({ reader }) => reader)));
	const { rows } = await session.query(
		nextEvents(range, {
			selected: sql`${columns}, case when ${isParked} then 1 else 0 end as is_parked`,
			isWanted: sql`1 = 1`,
			isAllowed: ranges
				.map(({ reader, claim }) => isClaimed(reader, claim))
				.reduce((left, right) => sql`${left} and ${right}`),
		}),
	);
	if (rows.length === 0 || rows.some((row) => Number(row.is_parked) === 1)) return undefined;
	const all = toReadEvents(rows, range);
	return ranges.map(({ events }) => ({
		...all,
		events: all.events.filter(({ event }) => events.includes(lastingAddress(event))),
	}));
}

function isParkedFor(readers: Sql): Sql {
	return sql`exists (
		select 1 from flotilla_parked where reader in (${readers}) and ordering_key = flotilla_log.ordering_key)`;
}

/** Selects no row unless `isAllowed`, and one with only the newest position if there is no event. */
function nextEvents(
	{ events, after, count, claim }: ReadRange,
	{ selected, isWanted, isAllowed }: Readonly<Record<'selected' | 'isWanted' | 'isAllowed', Sql>>,
): Sql {
	return sql`
		select newest.position as newest, next.* from
			(select ${newestPosition} as position) as newest
			left join (
				select ${selected} from flotilla_log
				where position > ${after} and ${isOneOf(events)} and ${mayBeInShare(claim)} and ${isWanted}
				order by position ${count === eventLimits.readBatchSize ? readAtOnce : sql`limit ${count}`}
			) as next on 1 = 1
		where ${isAllowed}
		order by next.position`;
}

function toReadEvents(rows: readonly SqlRow[], { after, count, claim }: ReadRange): ReadEvents {
	const found = rows.filter((row) => row.position !== null).map(toEvent);
	const last = found.length < count ? Number(rows[0]?.newest) : found.at(-1)?.position;
	const own = found.filter(({ orderingKey }) => isInShare(claim, orderingKey));
	return { events: own, isFull: found.length === count, position: Math.max(after, last ?? 0) };
}

/** Readers that have asked for the same part of the log. */
interface Group {
	readonly ranges: [ReadRange, ...ReadRange[]];
	/** `undefined` if they must read separately. */
	readonly results: Promise<readonly ReadEvents[] | undefined>;
}

/**
 * Reads a log for its readers. A commit wakes all of them at once, and those that are up to date want the same part of the
 * log, so they share one statement.
 */
export class LogReads {
	readonly #database: Transactions;
	/** The groups whose statement has not been issued. Later, it could lack a commit that a reader has heard of. */
	readonly #gathering = new Map<string, Group>();

	constructor(database: Transactions) {
		this.#database = database;
	}

	/** Reads for one reader. See `readEvents`. */
	alone(range: ReadRange): Promise<ReadEvents> {
		return singleStatement(this.#database, 'snapshot', (session) => readEvents(session, range));
	}

	/** Like `alone`, together with the readers that ask before the next microtask. It costs a further statement if one has parked keys. */
	async shared(range: ReadRange): Promise<ReadEvents> {
		const { after, count, claim } = range;
		const key = `${after} ${count} ${claim?.index} ${claim?.count}`;
		const known = this.#gathering.get(key);
		const index = known === undefined ? 0 : known.ranges.push(range) - 1;
		const { results } = known ?? this.#gather(key, range);
		return (await results)?.[index] ?? this.alone(range);
	}

	#gather(key: string, first: ReadRange): Group {
		const ranges: Group['ranges'] = [first];
		const results = Promise.resolve().then(() => {
			this.#gathering.delete(key);
			if (ranges.length === 1) return undefined;
			// The cause of an error may lie with one reader, or with their sum. Otherwise each gets it again.
			return singleStatement(this.#database, 'snapshot', (session) =>
				readEventsTogether(session, ranges),
			).catch(() => undefined);
		});
		const group = { ranges, results };
		this.#gathering.set(key, group);
		return group;
	}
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
			and ${isOneOf(range.events)}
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
			where position > ${after} and ${isOneOf(events)} group by event, schema_version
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

/** The part of an event that depends on the version. */
export type EventForm = Pick<LogEvent, 'event' | 'data' | 'schemaVersion'>;
