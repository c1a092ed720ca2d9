import { endsWith } from '../../../admin/filter-conditions.ts';
import { lastingAddress } from '../../../context/identity.ts';
import { storedId } from '../../../context/tenant-ids.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import { type Claim, ClaimLost } from '../model/share.ts';
import { horizonAfter } from './horizon.ts';
import { columns, isOneOf, limitTo, newestPosition, toEvent } from './log.ts';
import { isClaimed, isRowInShare } from './shares.ts';

const readAtOnce = limitTo(eventLimits.readBatchSize);

export interface ReadRange {
	/** The name of the reader, whose parked keys are left out. */
	readonly reader: string;
	/** The lasting addresses of the wanted events; at least one. */
	readonly events: readonly string[];
	readonly after: number;
	/** The last position to read. In any case a read searches only `eventLimits.scanSize` positions. */
	readonly until?: number;
	/** Limits the keys to those of a tenant. Only for `readEvents`. */
	readonly tenant?: string;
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
	/** Whether committed events wait beyond the horizon. Nothing announces the end of that. */
	readonly isHeldBack: boolean;
}

/**
 * Reads the next events for a reader, in order.
 *
 * @throws {ClaimLost}
 */
export async function readEvents(session: SqlSession, range: ReadRange): Promise<ReadEvents> {
	const { reader, claim, tenant } = range;
	const ofTenant =
		tenant === undefined ? sql`` : sql`${endsWith(sql`ordering_key`, storedId(tenant, ''))} and`;
	const { rows } = await session.query(
		nextEvents(range, {
			selected: columns,
			isWanted: sql`${ofTenant} not ${isParkedFor(sql`${reader}`)}`,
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
export async function readEventsTogether(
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

/** Selects no row unless `isAllowed`, and one with only the bounds of the log if there is no event. */
function nextEvents(
	{ events, after, until, count, claim }: ReadRange,
	{ selected, isWanted, isAllowed }: Readonly<Record<'selected' | 'isWanted' | 'isAllowed', Sql>>,
): Sql {
	return sql`
		with bounds as materialized (select ${horizonAfter(after)} as horizon, ${newestPosition} as newest)
		select bounds.*, next.* from bounds
			left join (
				select ${selected} from flotilla_log
				where position > ${after} and position <= ${endOfScan(after, until)} and position <= (select horizon from bounds)
					and ${isOneOf(events)} and ${isRowInShare(claim)} and ${isWanted}
				order by position ${count === eventLimits.readBatchSize ? readAtOnce : sql`limit ${count}`}
			) as next on 1 = 1
		where ${isAllowed}
		order by next.position`;
}

function endOfScan(after: number, until = Infinity): number {
	return Math.min(until, after + eventLimits.scanSize);
}

function toReadEvents(rows: readonly SqlRow[], { after, until, count }: ReadRange): ReadEvents {
	const found = rows.filter((row) => row.position !== null).map(toEvent);
	const horizon = Number(rows[0]?.horizon);
	const end = Math.min(horizon, endOfScan(after, until));
	const last = found.length < count ? end : found.at(-1)?.position;
	return {
		events: found,
		position: Math.max(after, last ?? 0),
		isFull: found.length === count || end < horizon,
		isHeldBack: horizon < Number(rows[0]?.newest),
	};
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
