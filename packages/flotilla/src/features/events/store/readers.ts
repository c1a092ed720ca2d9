import { lastingAddress } from '../../../context/identity.ts';
import { issue } from '../../../database/session/issue.ts';
import { setBased } from '../../../database/statements/set-based.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import {
	type Reader,
	type ReaderRow,
	type Renewal,
	type Renewals,
	renewalOf,
	type Subscription,
} from '../model/subscriptions.ts';
import { horizon } from './horizon.ts';
import { isOneOf } from './log.ts';
import { retryParked, setParkedAside } from './parked.ts';
import { addStartPoints, firstCursor, removeStartPoints } from './start-points.ts';

/**
 * Adds a reader for a service of the app before its first process starts, so that the log keeps all
 * events from now on.
 */
export async function declareReaders(
	session: SqlSession,
	readers: readonly string[],
	nowMs: number,
): Promise<void> {
	await Promise.all(
		readers.map((reader) => addReader(session, { reader, position: horizon }, nowMs)),
	);
}

async function addReader(
	session: SqlSession,
	{ reader, position }: { reader: string; position: Sql },
	nowMs: number,
): Promise<void> {
	await session.query(sql`
		insert into flotilla_readers (reader, events, position, renewed_at_ms)
		values (${reader}, null, ${position}, ${nowMs})
		on conflict (reader) do nothing`);
}

/** Reads the row of a reader. Another transaction that locks it waits for this one, and then sees its changes. */
export async function lockReader(
	session: SqlSession,
	reader: string,
): Promise<ReaderRow | undefined> {
	const { rows } = await session.query(sql`
		update flotilla_readers set position = position where reader = ${reader}
		returning position, events, known_events, cursor_events, retry`);
	const [row] = rows;
	if (row === undefined) return undefined;
	const renewals: Renewals = JSON.parse(String(row.events ?? '{}'));
	return {
		position: Number(row.position),
		renewals,
		known: JSON.parse(String(row.known_events ?? '[]')),
		cursorEvents: JSON.parse(String(row.cursor_events ?? '[]')),
		retry: row.retry === null ? undefined : String(row.retry),
	};
}

async function lockOrAddReader(
	session: SqlSession,
	reader: string,
	nowMs: number,
): Promise<ReaderRow> {
	const row = await lockReader(session, reader);
	if (row !== undefined) return row;
	const adding = addReader(session, { reader, position: firstCursor(nowMs) }, nowMs);
	const [, added] = await Promise.all([adding, lockReader(session, reader)]);
	return added as ReaderRow;
}

/** @param renewedAtMs The time, if the reader has renewed them itself. */
export async function saveSubscriptions(
	session: SqlSession,
	reader: string,
	{ renewals, known, retry, emitterVersion }: ReaderRow,
	renewedAtMs?: number,
): Promise<void> {
	await session.query(sql`
		update flotilla_readers
		set events = ${JSON.stringify(renewals)}, known_events = ${JSON.stringify(known)}, retry = ${retry},
			emitter_version = coalesce(${emitterVersion}, emitter_version),
			renewed_at_ms = coalesce(${renewedAtMs}, renewed_at_ms)
		where reader = ${reader}`);
}

/** Records the subscriptions of a service. See `renewalOf`. */
export async function renewReader(
	session: SqlSession,
	subscription: Subscription,
	nowMs: number,
): Promise<Renewal> {
	const reader = subscription.subscriber;
	const renewal = renewalOf(await lockOrAddReader(session, reader, nowMs), subscription, nowMs);
	const { row, learned, declined, added, expired } = renewal;
	for (const event of expired) await setParkedAside(session, reader, event);
	decline(session, reader, declined);
	await Promise.all([
		// The cursor may move on before the dispatcher hears of a new subscription.
		addStartPoints(session, { reader, events: added, position: horizon }, nowMs),
		// The version that subscribes may come back, or may not have come yet.
		addStartPoints(session, { reader, events: expired, position: sql`${row.position}` }, nowMs),
		// Keys may have waited for this version.
		learned.length > 0 && retryParked(session, reader),
		saveSubscriptions(session, reader, row, nowMs),
	]);
	return renewal;
}

/** Stops keeping events for a reader that knows them and does not subscribe to them. */
function decline(session: SqlSession, reader: string, events: readonly string[]): void {
	if (events.length === 0) return;
	removeStartPoints(session, reader, events);
	issue(
		session,
		setBased(
			sql`delete from flotilla_missed where reader = ${reader} and event in (${list(events)})`,
		),
	);
}

/** Adds or renews a reader that gets no deliveries and stays at the start, so that the log keeps all events. */
export async function holdLog(session: SqlSession, reader: string, nowMs: number): Promise<void> {
	await session.query(sql`
		insert into flotilla_readers (reader, events, position, renewed_at_ms) values (${reader}, null, 0, ${nowMs})
		on conflict (reader) do update set renewed_at_ms = excluded.renewed_at_ms`);
}

export async function listReaders(session: SqlSession): Promise<readonly Reader[]> {
	const { rows } = await session.query(
		sql`select reader, events, position, renewed_at_ms, retry, emitter_version from flotilla_readers order by reader`,
	);
	return rows.map(toReader);
}

/** Lists the events to which a reader was subscribed in advance: no version of it has asked for them yet. */
export async function subscribedInAdvance(
	session: SqlSession,
	{ reader, events = [] }: Reader,
): Promise<readonly string[]> {
	const { rows } = await session.query(
		sql`select known_events from flotilla_readers where reader = ${reader}`,
	);
	const known: readonly string[] = JSON.parse(String(rows[0]?.known_events ?? '[]'));
	return events.filter((event) => !known.includes(event));
}

/** Finds the id of the last event with an address among the `eventLimits.readAhead` before the cursor of a reader. */
export async function lastDelivered(
	session: SqlSession,
	{ reader, event, sinceMs }: { reader: string; event: string; sinceMs: number },
): Promise<string | undefined> {
	// Until its backfill has begun, the cursor is behind events that a new subscription has yet to get.
	const cursor = sql`(
		select position from flotilla_readers
		where reader = ${reader} and (cursor_events is null or cursor_events like ${`%"${lastingAddress(event)}"%`}))`;
	const { rows } = await session.query(sql`
		select id from flotilla_log
		where position <= ${cursor} and position > ${cursor} - ${eventLimits.readAhead}
			and ${isOneOf([event])} and emitted_at_ms > ${sinceMs} and not exists (
				select 1 from flotilla_parked
				where reader = ${reader} and ordering_key = flotilla_log.ordering_key)
		order by position desc limit 1`);
	return rows[0] && String(rows[0].id);
}

/**
 * Advances the cursor of a reader.
 *
 * @param events The sorted subscriptions with which the log was read. The cursor stays if it is valid for others by now.
 */
export async function moveReader(
	session: SqlSession,
	reader: string,
	position: number,
	events?: readonly string[],
): Promise<void> {
	const isValid = events ? sql`and cursor_events = ${JSON.stringify(events)}` : sql``;
	await session.query(sql`
		update flotilla_readers set position = ${position}
		where reader = ${reader} and position < ${position} ${isValid}`);
}

/** Removes a reader. The log may then delete events that it has not seen. */
export async function dropReader(session: SqlSession, reader: string): Promise<void> {
	await session.query(setBased(sql`delete from flotilla_parked where reader = ${reader}`));
	await session.query(setBased(sql`delete from flotilla_missed where reader = ${reader}`));
	await session.query(sql`delete from flotilla_start_points where reader = ${reader}`);
	await session.query(sql`delete from flotilla_readers where reader = ${reader}`);
	await session.query(sql`delete from flotilla_shares where reader = ${reader}`);
}

function toReader({
	reader,
	events,
	position,
	renewed_at_ms,
	retry,
	emitter_version,
}: SqlRow): Reader {
	return {
		emitterVersion: emitter_version === null ? undefined : Number(emitter_version),
		reader: String(reader),
		events: events === null ? undefined : Object.keys(JSON.parse(String(events))).sort(),
		position: Number(position),
		renewedAtMs: Number(renewed_at_ms),
		retry: JSON.parse(String(retry ?? '{}')),
	};
}
