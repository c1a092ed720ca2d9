import { setBased } from '../../../database/statements/set-based.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { SkippedTime } from '../../../service/saga-control.ts';
import { isUnfinished } from './states.ts';

const resumes = sql`state in ('running', 'waiting', 'compensating')`;

/** If all sagas rest, moves their times closer by `ms`, or until the first of them is due. Only tests use it. */
export async function skipTime(session: SqlSession, ms: number, now: Sql): Promise<SkippedTime> {
	const { rows } = await session.query(sql`
		select count(*) as sagas,
			min(case when not (${resumes}) then null when worker <> '' then 0 else wake_at_ms - ${now} end) as due_in_ms
		from flotilla_sagas where ${isUnfinished}`);
	const dueInMs = Number(rows[0]?.due_in_ms ?? Infinity);
	if (Number(rows[0]?.sagas) === 0) return { sagas: 'none', skippedMs: 0 };
	if (dueInMs <= 0) return { sagas: 'busy', skippedMs: 0 };
	const skippedMs = Math.min(ms, dueInMs);
	if (skippedMs === 0) return { sagas: 'resting', skippedMs };
	const unfinished = sql`saga in (select id from flotilla_sagas where ${isUnfinished})`;
	for (const update of [
		sql`update flotilla_sagas set wake_at_ms = wake_at_ms - ${skippedMs}
			where ${resumes} and wake_at_ms between ${skippedMs} and ${Number.MAX_SAFE_INTEGER - 1}`,
		sql`update flotilla_saga_steps set value = cast(cast(value as bigint) - cast(${skippedMs} as bigint) as text)
			where state = 'waits' and value <> '' and ${unfinished}`,
		sql`update flotilla_saga_signals set at_ms = at_ms - ${skippedMs} where ${unfinished}`,
	])
		await session.query(setBased(update));
	return { sagas: 'resting', skippedMs };
}
