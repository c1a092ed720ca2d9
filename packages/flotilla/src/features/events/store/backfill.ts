// The cursor of a reader passes the events to which it does not subscribe. When it subscribes later, those since its
// start point become missed events. Their keys are parked, and a parked key delivers its missed events first.

import { setBased } from '../../../database/statements/set-based.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { Claim } from '../model/share.ts';
import { isOneOf, newestPosition } from './log.ts';
import { lockReader } from './readers.ts';
import { claimShare } from './shares.ts';
import { findStart, removeStartPoints } from './start-points.ts';

/** The events behind the cursor that a new subscription gets. */
export interface Backfill {
	/** The address of the event. */
	readonly event: string;
	/** The number of missed events. */
	readonly missed: number;
	/** How many of them have a later event of the same key, which the reader has seen already. */
	readonly overtaken: number;
	/** Whether earlier events are not delivered, because the subscription came too late. */
	readonly hasExpired: boolean;
}

/** A cursor, and the addresses of the events for which it is valid. */
export interface Cursor {
	readonly position: number;
	readonly events: readonly string[];
}

/**
 * Makes the cursor of a reader valid for its current subscriptions. A queue with other subscriptions can no longer
 * move it.
 *
 * @param claim The share to claim. The position is then that of the share.
 * @returns `undefined` when the reader does not exist.
 */
export async function alignCursor(
	session: SqlSession,
	reader: string,
	nowMs: number,
	claim?: Claim,
): Promise<
	(Cursor & { readonly head: number; readonly backfills: readonly Backfill[] }) | undefined
> {
	const row = await lockReader(session, reader);
	if (row === undefined) return undefined;
	const { position, cursorEvents } = row;
	const events = Object.keys(row.renewals).sort();
	const hasChanged = events.join() !== cursorEvents.join();
	const [{ rows }, start] = await Promise.all([
		session.query(sql`
			update flotilla_readers set cursor_events = ${JSON.stringify(events)} where reader = ${reader}
			returning ${newestPosition} as head`),
		claim ? claimShare(session, reader, claim, { position, hasChanged }) : position,
	]);
	const head = Number(rows[0]?.head);
	const backfills: Backfill[] = [];
	const added = events.filter((one) => !cursorEvents.includes(one));
	const cursor = { position, events: cursorEvents };
	for (const event of added) {
		if (head > 0) backfills.push(await backfill(session, { reader, event, cursor }, nowMs));
	}
	removeStartPoints(session, reader, added);
	return { position: start, events, backfills, head };
}

async function backfill(
	session: SqlSession,
	{ reader, event, cursor }: { reader: string; event: string; cursor: Cursor },
	nowMs: number,
): Promise<Backfill> {
	const { position = cursor.position, hasExpired } = await findStart(
		session,
		{ reader, event },
		nowMs,
	);
	// The reader has a key's events up to its own position if it is parked, and up to the cursor if not.
	const nextOfKey = sql`coalesce(
		(select position from flotilla_parked
			where reader = ${reader} and ordering_key = passed.ordering_key),
		${cursor.position + 1})`;
	const isOurs = sql`reader = ${reader} and event = ${event}`;
	await session.query(
		setBased(sql`
		insert into flotilla_missed (reader, ordering_key, position, event)
		select ${reader}, ordering_key, position, cast(${event} as text) from flotilla_log as passed
		where position > ${position} and ${isOneOf([event])} and position < ${nextOfKey}
		on conflict do nothing`),
	);
	await session.query(
		setBased(sql`
		delete from flotilla_missed as passed where ${isOurs} and position >= ${nextOfKey}`),
	);
	const isOvertaken = sql`exists (
		select 1 from flotilla_log as later
		where later.ordering_key = passed.ordering_key and later.position > passed.position
			and later.position < ${nextOfKey} and ${isOneOf(cursor.events)})`;
	const { rows } = await session.query(sql`
		select count(*) as missed, count(case when ${isOvertaken} then 1 end) as overtaken
		from flotilla_missed as passed where ${isOurs}`);
	await session.query(
		setBased(sql`
		insert into flotilla_parked (reader, ordering_key, key_hash, position, attempts, next_at_ms, error)
		select distinct reader, ordering_key, (select key_hash from flotilla_log where position = passed.position),
			cast(${cursor.position + 1} as bigint), 0, 0, ''
		from flotilla_missed as passed where ${isOurs}
		on conflict do nothing`),
	);
	const [missed, overtaken] = [Number(rows[0]?.missed), Number(rows[0]?.overtaken)];
	return { event, missed, overtaken, hasExpired };
}
