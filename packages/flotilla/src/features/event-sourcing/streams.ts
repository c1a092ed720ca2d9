import { issue } from '../../database/issue.ts';
import { sql } from '../../database/sql.ts';
import type { SqlRow, SqlSession } from '../../host/database.ts';
import { columns, type StoredEvent, type StreamEvent, toEvent } from '../events/log.ts';
import { aggregateLimits } from './limits.ts';

/** The last event of a stream. */
export type Head = Pick<StreamEvent, 'stream' | 'version' | 'hash' | 'emittedAtMs'>;

export async function readHead(session: SqlSession, stream: string): Promise<Head> {
	const { rows } = await session.query(
		sql`select version, hash, at_ms from flotilla_streams where stream = ${stream}`,
	);
	return toHead(stream, rows[0]);
}

/**
 * Reads the head and locks it, so that writers conflict only if they change the same stream. PostgreSQL watches a
 * serializable `select` by pages of the index, on which the writers of neighbouring streams would conflict too.
 */
export async function lockHead(session: SqlSession, stream: string): Promise<Head> {
	const { rows } = await session.query(sql`
		insert into flotilla_streams (stream, version, hash, at_ms) values (${stream}, 0, '', 0)
		on conflict (stream) do update set version = flotilla_streams.version
		returning version, hash, at_ms`);
	return toHead(stream, rows[0]);
}

/** Removes the row that `lockHead` has made for a stream that got no event. */
export function dropEmptyHead(session: SqlSession, stream: string): void {
	issue(session, sql`delete from flotilla_streams where stream = ${stream} and version = 0`);
}

export function moveHead(session: SqlSession, { stream, version, hash, emittedAtMs }: Head): void {
	issue(
		session,
		sql`
		insert into flotilla_streams (stream, version, hash, at_ms) values (${stream}, ${version}, ${hash}, ${emittedAtMs})
		on conflict (stream) do update set version = excluded.version, hash = excluded.hash, at_ms = excluded.at_ms`,
	);
}

export function toHead(stream: string, { version = 0, hash = '', at_ms = 0 }: SqlRow = {}): Head {
	return { stream, version: Number(version), hash: String(hash), emittedAtMs: Number(at_ms) };
}

/** Reads the events of a stream after one version and up to another, in order. */
export async function readStream(
	session: SqlSession,
	stream: string,
	{ after, until }: { readonly after: number; readonly until: number },
): Promise<readonly StreamEvent[]> {
	const { rows } = await session.query(sql`
		select ${columns}, stream, version, hash
		from flotilla_log where stream = ${stream} and version > ${after} and version <= ${until} order by version`);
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
		from flotilla_log where position > ${afterPosition} and stream is not null
		order by position limit ${aggregateLimits.readBatchSize}`);
	return rows.map((row) => ({
		event: toStreamEvent(row),
		previous: row.previous === null ? undefined : String(row.previous),
		hasHead: row.head !== null,
	}));
}
