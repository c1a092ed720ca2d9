// A reader that has seen a position never looks back, so it reads only as far as no event can appear later.
//
// - An embedded database has one writer, which takes the next position.
// - On a server, a transaction takes consecutive positions from a sequence in the packet of its COMMIT. Others do not wait
//   for that COMMIT, and one that fails leaves a gap. So readers stop at the horizon: see `horizon.ts`.
// - Where readers would wait for long, events are inserted as pending, without a position: in a prepared transaction,
//   before a statement that reads them, and on a replicated database. The next writer numbers them first, so no later
//   event overtakes them.

import { batched, rowSource } from '../../../database/rows/batched-rows.ts';
import { issue } from '../../../database/session/issue.ts';

import { commaSeparated, type Sql, sql } from '../../../database/statements/sql.ts';
import type { BatchKind, Database, Dialect, SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import type { LogEvent, StoredEvent, StreamEvent } from '../model/event.ts';
import { keyHash } from '../model/share.ts';
import { settleLog } from './horizon.ts';
import { columns, limitTo, newestPosition, toEvent } from './log.ts';

type AppendedEvent = LogEvent & Partial<StreamEvent>;

/** An event whose position is known after its commit, if at all. */
export interface Appended {
	readonly event: AppendedEvent;
	position: number | undefined;
	/** Whether a server may have given it a position, so that a failure of its transaction leaves a gap. */
	isSent?: boolean;
}

/** After their commit: the events with their positions, or none if some are not known. */
export function positioned(appended: readonly Appended[]): readonly StoredEvent[] {
	if (appended.some(({ position }) => position === undefined)) return [];
	return appended.map(({ event, position }) => ({ ...event, position: position as number }));
}

/** Rows per insert statement, to save round trips. */
const rowsAtOnce = 100;

const intoLog = sql`
	insert into flotilla_log (position, is_pending, id, event, ordering_key, key_hash, data, context, emitted_at_ms,
		stream, version, hash, person, personal, schema_version)`;

/**
 * Appends events in the transaction that emits them. If a statement fails, the transaction fails.
 *
 * @param isShared Whether other processes write to the same database.
 */
export async function appendEvents(
	session: SqlSession,
	events: readonly AppendedEvent[],
	isShared: boolean,
): Promise<readonly Appended[]> {
	if (isShared) return appendToShared(session, events);
	// The statement computes the position, because that of a prepared transaction runs again later.
	for (const event of events)
		issue(session, sql`${intoLog} values ${valuesOf(nextPosition, event)}`);
	// SQLite builds a table for `returning`, which costs more than this statement.
	const { rows } = await session.query(sql`select ${newestPosition} as newest`);
	const first = Number(rows[0]?.newest) - events.length + 1;
	return events.map((event, index) => ({ event, position: first + index }));
}

function appendToShared(
	session: SqlSession,
	events: readonly AppendedEvent[],
): readonly Appended[] {
	const appended = events.map((event): Appended => ({ event, position: undefined }));
	for (let first = 0; first < events.length; first += rowsAtOnce) {
		const rows = appended.slice(first, first + rowsAtOnce);
		const values = rows.map(({ event }) => valuesOf(pending, event));
		const statement = sql`${intoLog} values ${commaSeparated(values)}`;
		// One call appends to one stream, or to none.
		issue(session, batched(statement, { kind: newEvents, rows, key: events[0]?.stream ?? '' }));
	}
	return appended;
}

/** The columns `position` and `is_pending`. */
const nextPosition = sql`${newestPosition} + 1, null`;
const pending = sql`null, 1`;

function valuesOf(position: Sql, event: AppendedEvent): Sql {
	const { id, event: address, orderingKey, data, context, emittedAtMs } = event;
	return sql`(${position}, ${id}, ${address}, ${orderingKey}, ${keyHash(orderingKey)}, ${data}, ${context},
		${emittedAtMs}, ${event.stream}, ${event.version}, ${event.hash}, ${event.person}, ${event.personal},
		${event.schemaVersion})`;
}

function rowOf({ event }: Appended, index: number) {
	return {
		ordinal: index + 1,
		id: event.id,
		event: event.event,
		ordering_key: event.orderingKey,
		key_hash: keyHash(event.orderingKey),
		data: event.data,
		context: event.context,
		emitted_at_ms: event.emittedAtMs,
		stream: event.stream,
		version: event.version,
		hash: event.hash,
		person: event.person,
		personal: event.personal,
		schema_version: event.schemaVersion,
	};
}

const eventRows = rowSource<ReturnType<typeof rowOf>>({
	ordinal: 'bigint',
	id: 'text',
	event: 'text',
	ordering_key: 'text',
	key_hash: 'bigint',
	data: 'text',
	context: 'text',
	emitted_at_ms: 'bigint',
	stream: 'text',
	version: 'bigint',
	hash: 'text',
	person: 'text',
	personal: 'text',
	schema_version: 'bigint',
});

function selectRows(position: Sql, rows: readonly Appended[], dialect: Dialect): Sql {
	return sql`
		select ${position}, id, event, ordering_key, key_hash, data, context, emitted_at_ms,
			stream, version, hash, person, personal, schema_version
		from ${eventRows(rows.map(rowOf), dialect)}`;
}

const newEvents: BatchKind<Appended> = {
	tables: ['flotilla_log'],
	write(rows, dialect) {
		for (const row of rows) row.isSent = true;
		return sql`${intoLog} ${selectRows(pending, rows, dialect)}`;
	},
	insertLast(rows, dialect, isSplit) {
		for (const row of rows) row.isSent = true;
		if (rows.length === 0) return [numbering[dialect]];
		if (dialect === 'postgres') {
			// The positions of several statements are consecutive only if other writers wait.
			return [
				sql`
				with taken as materialized (select flotilla_take_positions(${rows.length}, ${isSplit}) as last)
				${intoLog} ${selectRows(sql`last + ordinal, null`, rows, dialect)}, taken
				returning position, id`,
			];
		}
		// Only simulated servers have this dialect. They put the last position in the place of the marked parameter.
		const position = sql`/* take positions */ ${rows.length} + ordinal, null`;
		return [
			numbering.sqlite,
			sql`${intoLog} ${selectRows(position, rows, dialect)} returning position, id`,
		];
	},
	inserted(rows, result) {
		const positions = new Map(result.rows.map(({ id, position }) => [id, Number(position)]));
		for (const row of rows) row.position = positions.get(row.event.id);
	},
};

/** Gives positions to the pending events, as many as `limit` allows. A simulated server replaces the marked parameter. */
function numberInSqlite(limit: Sql): Sql {
	return sql`
		with next as materialized (
			select entry, row_number() over (order by entry)
				+ coalesce(/* take pending positions */ ${null}, ${newestPosition}) as number
			from (select entry from flotilla_log where position is null order by entry + 0 ${limit}) as first
		)
		update flotilla_log set position = next.number, is_pending = null from next
		where flotilla_log.entry = next.entry`;
}

/** Gives positions to all pending events. */
const numbering: Readonly<Record<Dialect, Sql>> = {
	postgres: sql`select flotilla_take_positions(0, false)`,
	sqlite: numberInSqlite(sql``),
};

const numberSome = sql`${numberInSqlite(limitTo(eventLimits.numberingBatchSize))} returning ${columns}`;

/** Whether an event is pending. This read is cheaper than a needless transaction. */
export const somePending: Sql = sql`exists (select 1 from flotilla_log where position is null)`;

export async function hasPending(session: SqlSession): Promise<boolean> {
	const { rows } = await session.query(sql`select 1 as found where ${somePending}`);
	return rows.length > 0;
}

export async function isLogEmpty(session: SqlSession): Promise<boolean> {
	const { rows } = await session.query(
		sql`select 1 as found where ${newestPosition} > 0 or ${somePending}`,
	);
	return rows.length === 0;
}

/**
 * Gives positions to pending events.
 *
 * @returns In SQLite's dialect these events in order; `eventLimits.numberingBatchSize` of them: there may be more.
 */
export async function numberPending(
	session: SqlSession,
	dialect: Dialect,
): Promise<readonly StoredEvent[]> {
	const { rows } = await session.query(dialect === 'postgres' ? numbering.postgres : numberSome);
	if (dialect === 'postgres') return [];
	return rows.map(toEvent).sort((left, right) => left.position - right.position);
}

/** A copy by logical replication or by a tool has the rows, but not the value of the sequence. */
const catchingUp = sql`
	select setval('flotilla_log_positions', used)
	from (select greatest(${newestPosition}, (select settled from flotilla_log_settled)) as used) as log
	where used > (select last_value - (not is_called)::int from flotilla_log_positions)`;

/**
 * Issues the statements after which no other transaction appends until this one ends, the next position follows the newest,
 * and all gaps are final. Pending events do not get their positions yet.
 */
export function lockAtEnd(
	session: SqlSession,
	{ kind, dialect }: Pick<Database, 'kind' | 'dialect'>,
): Promise<unknown> | undefined {
	if (dialect === 'sqlite') return kind === 'server' ? settleLog(session, dialect) : undefined;
	return Promise.all([
		session.query(
			sql`select pg_advisory_xact_lock(hashtext('flotilla log'), 'flotilla_log'::regclass::oid::int)`,
		),
		session.query(
			sql`select flotilla_settle_log() from (select count(setval) from (${catchingUp}) as moved) as caught_up`,
		),
	]);
}
