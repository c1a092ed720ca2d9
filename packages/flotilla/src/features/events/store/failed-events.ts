import type { FailedWork } from '../../../admin/failed-work.ts';
import type { StoreFilter } from '../../../admin/failed-work-store.ts';
import type { Listing, Pager } from '../../../admin/page.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlResult, SqlSession } from '../../../host/database.ts';
import type { StoredEvent } from '../model/event.ts';
import { failedEventId, neverMs, parseFailedEventId } from '../model/parked-key.ts';
import { isOneOf } from './log.ts';
import { type KeyOfReader, readParked, removeMissed } from './parked.ts';
import { listReaders } from './readers.ts';

type ReaderAndKey = Pick<KeyOfReader, 'reader' | 'key'>;

function rowOf({ reader, key }: ReaderAndKey): Sql {
	return sql`reader = ${reader} and ordering_key = ${key}`;
}

function rowsOf(ids: readonly string[]): Sql {
	return sql`(${anyOf(ids.map((id) => rowOf(parseFailedEventId(id))))})`;
}

function anyOf(conditions: readonly Sql[]): Sql {
	return conditions.reduce((left, right) => sql`${left} or ${right}`, sql`1 = 0`);
}

/** Lists the parked keys that are `retrying` or `failed`. */
export async function listFailed(
	session: SqlSession,
	{ state, ids }: StoreFilter,
	page: Pager,
): Promise<Listing<FailedWork>> {
	const isSubscribed = anyOf(
		(await listReaders(session)).map(
			({ reader, events = [] }) => sql`parked.reader = ${reader} and ${isOneOf(events)}`,
		),
	);
	const firstOf = (table: Sql, condition: Sql): Sql => sql`(
		select event from ${table} as waiting
		where waiting.ordering_key = parked.ordering_key and ${condition} and (${isSubscribed})
		order by waiting.position limit 1)`;
	const missed = firstOf(sql`flotilla_missed`, sql`waiting.reader = parked.reader`);
	const logged = firstOf(sql`flotilla_log`, sql`waiting.position >= parked.position`);
	const hasFailed = sql`(next_at_ms = ${neverMs})`;
	const from = sql`
		select parked.*, coalesce(${missed}, ${logged}, '') as name from flotilla_parked as parked
		where attempts > 0 ${ids === undefined ? sql`` : sql`and ${rowsOf(ids)}`}
			${state === undefined ? sql`` : sql`and ${state === 'failed' ? sql`` : sql`not`} ${hasFailed}`}`;
	return page.select(session, { from, orderBy: ['reader', 'ordering_key'] }, (row) => {
		const nextAtMs = Number(row.next_at_ms);
		return {
			kind: 'event',
			id: failedEventId(String(row.reader), String(row.ordering_key)),
			name: String(row.name),
			state: nextAtMs === neverMs ? 'failed' : 'retrying',
			attempts: Number(row.attempts),
			error: String(row.error),
			nextAttemptAtMs: nextAtMs === neverMs ? undefined : nextAtMs || undefined,
		};
	});
}

export async function subscribedKey(session: SqlSession, id: string): Promise<KeyOfReader> {
	const { reader, key } = parseFailedEventId(id);
	const found = (await listReaders(session)).find((one) => one.reader === reader);
	return { reader, key, events: found?.events ?? [] };
}

/** Reads the failed event of a key, and the position of the key. */
export async function findFailed(
	session: SqlSession,
	key: KeyOfReader,
): Promise<{ readonly event: StoredEvent; readonly from: number } | undefined> {
	const { rows } = await session.query(sql`
		select position from flotilla_parked where ${rowOf(key)} and attempts > 0`);
	if (rows[0] === undefined || key.events.length === 0) return undefined;
	const from = Number(rows[0].position);
	const [event] = await readParked(session, {
		...key,
		from,
		until: Number.MAX_SAFE_INTEGER,
		count: 1,
	});
	return event && { event, from };
}

/** Skips the failed event of a key for one reader, and makes the next one due. @returns The skipped event, if any. */
export async function discardEvent(
	session: SqlSession,
	key: KeyOfReader,
): Promise<StoredEvent | undefined> {
	const found = await findFailed(session, key);
	if (found === undefined) return undefined;
	const { event, from } = found;
	await removeMissed(session, key.reader, event);
	await session.query(sql`
		update flotilla_parked
		set position = ${Math.max(from, event.position + 1)}, attempts = 0, next_at_ms = 0, error = ''
		where ${rowOf(key)}`);
	return event;
}

/** Makes failed events due. One attempt remains counted, so that the next one goes through the attempt log. */
export function retryFailed(session: SqlSession, ids: readonly string[]): Promise<SqlResult> {
	return session.query(sql`
		update flotilla_parked set attempts = 1, next_at_ms = 0
		where attempts > 0 and ${rowsOf(ids)}`);
}
