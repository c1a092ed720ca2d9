import { madeKeys } from '../../call/made-keys.ts';
import { type Sql, sql } from '../../database/sql.ts';
import type { SqlRow, SqlSession } from '../../host/database.ts';
import { type AdministeredService, administration } from '../../service/administration.ts';
import type { OperationsHandler } from '../../service/feature.ts';
import { shownState } from './job-store.ts';
import { admitNext } from './key-order.ts';
import { jobLimits } from './limits.ts';

/** The requests of operators about the jobs of this process, as `flotilla jobs` sends them. */
export function jobOperations(
	all: () => readonly AdministeredService[],
): Readonly<Record<string, OperationsHandler>> {
	const { read, change } = administration(all);
	return {
		'GET /jobs': read((session, _, now) => listJobs(session, now)),
		'GET /jobs/one': read(findJob),
		'POST /jobs/retry': change(retryJob),
		'POST /jobs/drop': change(dropJob),
	};
}

const columns = sql`id, operation, ordering_key, due_ms, attempts, error, sent_at_ms`;

/** The jobs that need a decision first, then those that failed, then the others as they are due. */
async function listJobs(session: SqlSession, now: Sql): Promise<readonly object[]> {
	const { rows } = await session.query(sql`
		select ${columns}, ${shownState(now)} as shown from flotilla_jobs
		order by case when state in ('parked', 'refused') then 0 else 1 end,
			case when attempts > 0 then 0 else 1 end, due_ms, entry
		limit ${jobLimits.listed}`);
	return rows.map(described);
}

async function findJob(session: SqlSession, id: string, now: Sql): Promise<readonly object[]> {
	const { rows } = await session.query(sql`
		select ${columns}, ${shownState(now)} as shown, input, context from flotilla_jobs where id = ${id}`);
	return rows.map((row) => ({
		...described(row),
		input: row.input === '' ? undefined : JSON.parse(String(row.input)),
		principal: JSON.parse(String(row.context)).principal,
	}));
}

function described(row: SqlRow): object {
	return {
		id: String(row.id),
		command: String(row.operation),
		state: String(row.shown),
		key: row.ordering_key ?? undefined,
		dueAtMs: Number(row.due_ms) || Number(row.sent_at_ms),
		attempts: Number(row.attempts),
		error: String(row.error),
		sentAtMs: Number(row.sent_at_ms),
	};
}

/**
 * Makes a job due now, unless it is. Its calls keep their idempotency key, because one of them may have taken
 * effect; after a refusal none has, and the answer to the old key would be the same refusal.
 */
async function retryJob(session: SqlSession, id: string, now: Sql): Promise<readonly object[]> {
	const { changes } = await session.query(sql`
		update flotilla_jobs set
			idempotency_key = case when state = 'refused' or attempts = 0
				then ${madeKeys.job} || id || ' ' || cast(${now} as text) else idempotency_key end,
			attempts = case when state = 'refused' or attempts = 0 then 0 else 1 end,
			state = 'waiting', due_ms = 0
		where id = ${id} and (state not in ('waiting', 'behind') or due_ms > ${now})`);
	return changes === 0 ? [] : findJob(session, id, now);
}

/** Deletes a job. A schedule would come back at the next start, so it stays. */
async function dropJob(session: SqlSession, id: string, now: Sql): Promise<readonly object[]> {
	const found = await findJob(session, id, now);
	const { rows } = await session.query(sql`
		delete from flotilla_jobs where id = ${id} and id not like 'every/%'
		returning service, ordering_key`);
	const [dropped] = rows;
	if (dropped === undefined) return [];
	const { service, ordering_key: key } = dropped;
	await admitNext(session, {
		service: String(service),
		orderingKey: key === null ? undefined : String(key),
	});
	return found;
}
