// A service may subscribe to an event later than its emitter begins to emit it, as in a rollout. A start point
// records where in the log such a subscription begins. `backfill.ts` delivers what the cursor has passed since.
import { issue } from '../../../database/session/issue.ts';
import { setBased } from '../../../database/statements/set-based.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import { horizon } from './horizon.ts';
import { newestPosition } from './log.ts';

/** Stands for every event, or for every reader that does not exist yet. */
const wildcard = '';

/** The `until_ms` of an expired start point. Its row stays, so that it is not created again. */
const expired = 0;

interface StartPoint {
	readonly reader: string;
	/** The address of the event. */
	readonly event: string;
	/** The subscription gets the events after this position. */
	readonly position: Sql;
}

/** Keeps the log from a position on for subscriptions that may come within `eventLimits.backfillRetentionMs`. */
export async function addStartPoints(
	session: SqlSession,
	{ events, ...point }: Omit<StartPoint, 'event'> & { readonly events: readonly string[] },
	nowMs: number,
): Promise<void> {
	const untilMs = nowMs + eventLimits.backfillRetentionMs;
	await Promise.all(events.map((event) => insert(session, { ...point, event }, untilMs)));
}

/**
 * Records a start of the emitter, which may be the beginning of a rollout. Within `eventLimits.subscriptionTtlMs`, new
 * subscriptions of these readers begin here, and so do readers that the emitter does not know yet.
 */
export async function markStart(
	session: SqlSession,
	readers: readonly string[],
	nowMs: number,
): Promise<void> {
	const untilMs = nowMs + eventLimits.subscriptionTtlMs;
	const inserts = [wildcard, ...readers].map((reader) =>
		insert(session, { reader, event: wildcard, position: horizon }, untilMs),
	);
	// No reader announces itself to a service without events, so its first ones are new to readers that it cannot know.
	const extension = session.query(sql`
		update flotilla_start_points set until_ms = ${nowMs + eventLimits.backfillRetentionMs}
		where reader = ${wildcard} and position = 0 and ${newestPosition} = 0`);
	await Promise.all([...inserts, extension]);
}

async function insert(session: SqlSession, point: StartPoint, untilMs: number): Promise<void> {
	await session.query(sql`
		insert into flotilla_start_points (reader, event, position, until_ms)
		values (${point.reader}, ${point.event}, ${point.position}, ${untilMs})
		on conflict (reader, event, position) do update set until_ms = excluded.until_ms`);
}

/** The cursor for a reader that the emitter's app does not declare. */
export function firstCursor(nowMs: number): Sql {
	return sql`coalesce(
		(select min(position) from flotilla_start_points where reader = ${wildcard} and until_ms > ${nowMs}),
		${horizon})`;
}

/** The events for which a reader has a start point, expired or not. */
export async function eventsWithStartPoint(
	session: SqlSession,
	reader: string,
): Promise<readonly string[]> {
	const { rows } = await session.query(
		sql`select event from flotilla_start_points where reader = ${reader}`,
	);
	return rows.map(({ event }) => String(event));
}

/** Finds where a new subscription begins: at the earliest of its start points, if it has any. */
export async function findStart(
	session: SqlSession,
	{ reader, event }: Omit<StartPoint, 'position'>,
	nowMs: number,
): Promise<{ readonly position: number | undefined; readonly hasExpired: boolean }> {
	const { rows } = await session.query(sql`
		select position, until_ms from flotilla_start_points
		where reader = ${reader} and (event = ${event} or (event = ${wildcard} and until_ms > ${nowMs}))
		order by position`);
	const first = rows.find((row) => Number(row.until_ms) !== expired);
	return {
		position: first && Number(first.position),
		hasExpired: rows.some((row) => Number(row.until_ms) === expired),
	};
}

/** Does not wait for the statement. If it fails, the transaction fails. */
export function removeStartPoints(
	session: SqlSession,
	reader: string,
	events: readonly string[],
): void {
	if (events.length === 0) return;
	issue(
		session,
		sql`delete from flotilla_start_points where reader = ${reader} and event in (${list(events)})`,
	);
}

/** Stops keeping events for subscriptions that did not come in time. */
export async function expireStartPoints(session: SqlSession, nowMs: number): Promise<void> {
	await session.query(
		sql`delete from flotilla_start_points where event = ${wildcard} and until_ms < ${nowMs}`,
	);
	const isDue = sql`until_ms <> ${expired} and until_ms < ${nowMs}`;
	await session.query(
		setBased(sql`
		delete from flotilla_missed
		where (reader, event) in (select reader, event from flotilla_start_points where ${isDue})`),
	);
	await session.query(sql`update flotilla_start_points set until_ms = ${expired} where ${isDue}`);
}
