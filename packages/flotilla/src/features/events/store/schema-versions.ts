import type { LoggedType } from '../../../contract/compile-events.ts';
import { schemaVersionOf } from '../../../contract/upcast.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import { columns, toEvent } from './log.ts';

/** The highest schema version that any start has had, by `patternOf` the event. */
export type Recorded = ReadonlyMap<string, number>;

/** The address of an event in all major versions of its contract, for `like`: `orders@%/placed`. */
export function patternOf({ address }: LoggedType): string {
	return address.replace(/@\d+/, '@%');
}

export async function readRecorded(session: SqlSession): Promise<Recorded> {
	const { rows } = await session.query(
		sql`select address, newest_version from flotilla_schema_versions order by address`,
	);
	return new Map(rows.map((row) => [String(row.address), Number(row.newest_version)]));
}

export async function recordVersion(session: SqlSession, type: LoggedType): Promise<void> {
	const version = schemaVersionOf(type);
	await session.query(sql`
		insert into flotilla_schema_versions (address, first_version, newest_version)
		values (${patternOf(type)}, ${version}, ${version})
		on conflict (address) do update set newest_version = excluded.newest_version
		where flotilla_schema_versions.newest_version < excluded.newest_version`);
}

/** Reads the newest events of a type that have no schema version. */
export async function newestUnversioned(
	session: SqlSession,
	type: LoggedType,
): Promise<readonly StoredEvent[]> {
	const { rows } = await session.query(sql`
		select ${columns} from flotilla_log where event like ${patternOf(type)} and schema_version is null
		order by entry desc limit ${eventLimits.readBatchSize}`);
	return rows.map(toEvent);
}

/** Finds the highest schema version above that of a type in the log, and whether an aggregate has such an event. */
export async function findNewerEvents(
	session: SqlSession,
	type: LoggedType,
): Promise<{ readonly version: number; readonly isInStream: boolean } | undefined> {
	const { rows } = await session.query(sql`
		select max(schema_version) as found, count(stream) as in_streams from flotilla_log
		where event like ${patternOf(type)} and schema_version > ${schemaVersionOf(type)}`);
	const { found = null, in_streams: inStreams } = rows[0] ?? {};
	if (found === null) return undefined;
	return { version: Number(found), isInStream: Number(inStreams) > 0 };
}
