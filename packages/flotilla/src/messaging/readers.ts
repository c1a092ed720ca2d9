import { sql } from '../database/sql.ts';
import type { SqlRow, SqlSession } from '../host/database.ts';
import { limits } from '../limits.ts';

/** A service that reads the log of another one. */
export interface Reader {
	/** The name of the service. */
	readonly reader: string;
	/** The addresses of the subscribed events; `undefined` until a process of the service has announced them. */
	readonly events: readonly string[] | undefined;
	/** The reader has seen all events up to this position, except those of parked keys. */
	readonly position: number;
	/** The time of its last renewal, on the wall clock. */
	readonly renewedAtMs: number;
}

/** The subscriptions of a service, as announced by one of its processes. */
export interface Subscription {
	/** The name of the service. */
	readonly subscriber: string;
	readonly events: readonly string[];
}

/** The time of the last renewal, by address of the event. */
type Renewals = Readonly<Record<string, number>>;

/**
 * Adds a reader for a service of the app before its first process starts, so that the log keeps all
 * events from now on.
 */
export async function declareReaders(
	session: SqlSession,
	readers: readonly string[],
	nowMs: number,
): Promise<void> {
	for (const reader of readers) {
		await session.query(sql`
			insert into flotilla_readers (reader, events, position, renewed_at_ms)
			select ${reader}, null, coalesce(max(position), 0), cast(${nowMs} as bigint)
			from flotilla_log where true
			on conflict (reader) do nothing`);
	}
}

/**
 * Records the subscriptions of a service. During a rolling update, older processes may know other events
 * than newer ones, so an event stays for an hour after its last renewal.
 */
export async function renewReader(
	session: SqlSession,
	{ subscriber, events }: Subscription,
	nowMs: number,
): Promise<void> {
	await declareReaders(session, [subscriber], nowMs);
	// Another process that renews the same reader waits for this lock, and then sees this renewal.
	await session.query(sql`
		update flotilla_readers set renewed_at_ms = ${nowMs} where reader = ${subscriber}`);
	const { rows } = await session.query(
		sql`select events from flotilla_readers where reader = ${subscriber}`,
	);
	const known = JSON.parse(String(rows[0]?.events ?? '{}')) as Renewals;
	const kept = Object.entries(known).filter(
		([, atMs]) => atMs >= nowMs - limits.subscriptionKeptMs,
	);
	const renewed = Object.fromEntries([...kept, ...events.map((event) => [event, nowMs] as const)]);
	await session.query(sql`
		update flotilla_readers set events = ${JSON.stringify(renewed)}
		where reader = ${subscriber}`);
}

/** Adds or renews a reader that gets no deliveries and stays at the start, so that the log keeps all events. */
export async function holdLog(session: SqlSession, reader: string, nowMs: number): Promise<void> {
	await session.query(sql`
		insert into flotilla_readers (reader, events, position, renewed_at_ms) values (${reader}, null, 0, ${nowMs})
		on conflict (reader) do update set renewed_at_ms = excluded.renewed_at_ms`);
}

export async function listReaders(session: SqlSession): Promise<readonly Reader[]> {
	const { rows } = await session.query(
		sql`select reader, events, position, renewed_at_ms from flotilla_readers order by reader`,
	);
	return rows.map(toReader);
}

/** Finds the id of the last event with an address among the `limits.eventsReadAhead` before the cursor of a reader. */
export async function lastDelivered(
	session: SqlSession,
	{ reader, event, sinceMs }: { reader: string; event: string; sinceMs: number },
): Promise<string | undefined> {
	const cursor = sql`(select position from flotilla_readers where reader = ${reader})`;
	const { rows } = await session.query(sql`
		select id from flotilla_log
		where position <= ${cursor} and position > ${cursor} - ${limits.eventsReadAhead}
			and event = ${event} and emitted_at_ms > ${sinceMs} and not exists (
				select 1 from flotilla_parked
				where reader = ${reader} and ordering_key = flotilla_log.ordering_key)
		order by position desc limit 1`);
	return rows[0] && String(rows[0].id);
}

/** Advances the cursor of a reader. */
export async function moveReader(
	session: SqlSession,
	reader: string,
	position: number,
): Promise<void> {
	await session.query(sql`
		update flotilla_readers set position = ${position}
		where reader = ${reader} and position < ${position}`);
}

/** Removes a reader. The log may then delete events that it has not seen. */
export async function dropReader(session: SqlSession, reader: string): Promise<void> {
	await session.query(sql`delete from flotilla_parked where reader = ${reader}`);
	await session.query(sql`delete from flotilla_readers where reader = ${reader}`);
}

function toReader({ reader, events, position, renewed_at_ms }: SqlRow): Reader {
	return {
		reader: String(reader),
		events: events === null ? undefined : Object.keys(JSON.parse(String(events))).sort(),
		position: Number(position),
		renewedAtMs: Number(renewed_at_ms),
	};
}
