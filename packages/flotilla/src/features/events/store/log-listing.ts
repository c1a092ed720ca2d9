import { storedId } from '../../../context/tenant-ids.ts';
import { isOfAnyTenant } from '../../../database/migrations/tenant-ids.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { StoredEvent } from '../model/event.ts';
import { horizon } from './horizon.ts';
import { columns, toEvent } from './log.ts';

interface LogPart {
	/** An ordering key, in any tenant. */
	readonly key?: string | undefined;
	/** A position. */
	readonly after: number | undefined;
	/** Without `after`: how many events before the end the part begins. */
	readonly last?: number | undefined;
	readonly count: number;
}

/** Reads events of all types for an operator, in order. */
export async function listEvents(
	session: SqlSession,
	{ key, after, last, count }: LogPart,
): Promise<readonly StoredEvent[]> {
	const ofKey =
		key === undefined
			? sql``
			: sql`and (ordering_key = ${storedId(undefined, key)} or ${isOfAnyTenant(sql`ordering_key`, key)})`;
	const start =
		after === undefined && last !== undefined
			? sql`coalesce((
				select position from flotilla_log where position is not null ${ofKey}
				order by position desc limit 1 offset ${last}), 0)`
			: (after ?? 0);
	const { rows } = await session.query(sql`
		select ${columns} from flotilla_log where position > ${start} and position <= ${horizon} ${ofKey}
		order by position limit ${count}`);
	return rows.map(toEvent);
}
