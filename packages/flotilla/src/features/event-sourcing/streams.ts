import type { IdKind } from '../../database/migrations/tenant-ids.ts';
import { batched, forKey, rowSource } from '../../database/rows/batched-rows.ts';
import { issue } from '../../database/session/issue.ts';
import { sql } from '../../database/statements/sql.ts';
import type { BatchKind, SqlRow, SqlSession } from '../../host/database.ts';
import type { StoredEvent, StreamEvent } from '../events/model/event.ts';
import { horizon } from '../events/store/horizon.ts';
import { columns, toEvent } from '../events/store/log.ts';
import { aggregateLimits } from './limits.ts';

export const streamIds: IdKind = {
	name: 'stream',
	table: sql`flotilla_streams`,
	column: sql`stream`,
};

/** The last event of a stream. */
export type Head = Pick<StreamEvent, 'stream' | 'version' | 'hash' | 'emittedAtMs'>;

export async function readHead(session: SqlSession, stream: string): Promise<Head> {
	const { rows } = await session.query(
		forKey(stream, sql`select version, hash, at_ms from flotilla_streams where stream = ${stream}`),
	);
	return toHead(stream, rows[0]);
}

/**
 * Reads the head and locks it, so that writers conflict only if they change the same stream. PostgreSQL watches a
 * serializable `select` by pages of the index, on which the writers of neighbouring streams would conflict too.
 */
export async function lockHead(session: SqlSession, stream: string): Promise<Head> {
	const { strings, values } = sql`
		insert into flotilla_streams (stream, version, hash, at_ms) values (${stream}, 0, '', 0)
		on conflict (stream) do update set version = flotilla_streams.version
		returning version, hash, at_ms`;
	const { rows } = await session.query({ strings, values, batchKey: stream });
	return toHead(stream, rows[0]);
}

/**
 * Like `lockHead`, for a stream that is probably new; `undefined` if it exists. Only the number of rows is read, which a
 * group of transactions can predict, so its members need not wait for a round trip each.
 */
export async function lockNewHead(session: SqlSession, stream: string): Promise<Head | undefined> {
	const { strings, values } = sql`
		insert into flotilla_streams (stream, version, hash, at_ms) values (${stream}, 0, '', 0)
		on conflict (stream) do nothing`;
	const { changes } = await session.query({ strings, values, isWrite: true, batchKey: stream });
	return changes === 1 ? toHead(stream) : undefined;
}

/** Removes the row that `lockHead` has made for a stream that got no event. */
export function dropEmptyHead(session: SqlSession, stream: string): void {
	issue(
		session,
		forKey(stream, sql`delete from flotilla_streams where stream = ${stream} and version = 0`),
	);
}

export function moveHead(session: SqlSession, { stream, version, hash, emittedAtMs }: Head): void {
	const statement = sql`
		insert into flotilla_streams (stream, version, hash, at_ms) values (${stream}, ${version}, ${hash}, ${emittedAtMs})
		${replacingHead}`;
	const rows = [{ stream, version, hash, at_ms: emittedAtMs }];
	issue(session, batched(statement, { kind: movedHeads, rows, key: stream }));
}

const replacingHead = sql`
	on conflict (stream) do update set version = excluded.version, hash = excluded.hash, at_ms = excluded.at_ms`;

type HeadRow = Omit<Head, 'emittedAtMs'> & { readonly at_ms: number };

const headRows = rowSource<HeadRow>({
	stream: 'text',
	version: 'bigint',
	hash: 'text',
	at_ms: 'bigint',
});

/** A batch has each stream once, because its head is read before it moves again. */
const movedHeads: BatchKind<HeadRow> = {
	tables: ['flotilla_streams'],
	// Without `where`, SQLite would take `on` for a join condition.
	write: (rows, dialect) => sql`
		insert into flotilla_streams (stream, version, hash, at_ms)
		select stream, version, hash, at_ms from ${headRows(rows, dialect)} where true ${replacingHead}`,
};

export function toHead(stream: string, { version = 0, hash = '', at_ms = 0 }: SqlRow = {}): Head {
	return { stream, version: Number(version), hash: String(hash), emittedAtMs: Number(at_ms) };
}

/** Reads the events of a stream after one version and up to another, in order. */
export async function readStream(
	session: SqlSession,
	stream: string,
	{ after, until }: { readonly after: number; readonly until: number },
): Promise<readonly StreamEvent[]> {
	const statement = sql`
		select ${columns}, stream, version, hash
		from flotilla_log where stream = ${stream} and version > ${after} and version <= ${until} order by version`;
	const { rows } = await session.query(forKey(stream, statement));
	return rows.map(toStreamEvent);
}

function toStreamEvent(row: SqlRow): StreamEvent & StoredEvent {
	return Object.assign(toEvent(row), {
		stream: String(row.stream),
		version: Number(row.version),
		hash: String(row.hash),
	});
}

/** An event, and the rows that vouch for it. */
export interface LinkedEvent {
	readonly event: StreamEvent & StoredEvent;
	/** The hash before it in its stream; `undefined` if that row is gone. */
	readonly previous: string | undefined;
	readonly hasHead: boolean;
}

/** Reads the next events of all streams, in the order of the log. */
export async function readAllStreams(
	session: SqlSession,
	afterPosition: number,
): Promise<readonly LinkedEvent[]> {
	const { rows } = await session.query(sql`
		select ${columns}, stream, version, hash, case when version = 1 then '' else (
			select hash from flotilla_log as earlier
			where earlier.stream = flotilla_log.stream and earlier.version = flotilla_log.version - 1) end as previous,
			(select 1 from flotilla_streams where stream = flotilla_log.stream) as head
		from flotilla_log where position > ${afterPosition} and position <= ${horizon} and stream is not null
		order by position limit ${aggregateLimits.readBatchSize}`);
	return rows.map((row) => ({
		event: toStreamEvent(row),
		previous: row.previous === null ? undefined : String(row.previous),
		hasHead: row.head !== null,
	}));
}
