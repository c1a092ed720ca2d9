import { type Administration, administerServices } from '../../admin/administer.ts';
import { type AdministeredQueue, changeQueue, readQueue } from '../../admin/administered-queue.ts';
import type { Listing, Pager } from '../../admin/page.ts';
import { madeKeys } from '../../call/made-keys.ts';
import { type Sql, sql } from '../../database/sql.ts';
import type { SqlRow, SqlSession } from '../../host/database.ts';
import { type JobDetails, type JobFilter, type JobSummary, JobsAdmin } from './admin-contract.ts';
import { shownState } from './job-store.ts';
import { admitNext } from './key-order.ts';

/** Implements `JobsAdmin`. @param queues By name of the service. */
export function administerJobs(queues: ReadonlyMap<string, AdministeredQueue>): Administration {
	return administerServices(JobsAdmin, queues, (queue) => ({
		queries: {
			list: (filter, page) =>
				readQueue(queue, (session, now) => listJobs(session, now, filter, page)),
			show: ({ id }) => readQueue(queue, (session, now) => findJob(session, id, now)),
		},
		commands: {
			retry: ({ id }) => changeQueue(queue, (session, now) => retryJob(session, id, now)),
			drop: ({ id }) => changeQueue(queue, (session, now) => dropJob(session, id, now)),
		},
	}));
}

const columns = sql`id, operation, ordering_key, due_ms, attempts, error, sent_at_ms`;

const isFailing = sql`(attempts > 0 or state in ('parked', 'refused'))`;

/** Ids begin with their time, and no attempt changes them. */
function listJobs(
	session: SqlSession,
	now: Sql,
	{ failing }: JobFilter,
	page: Pager,
): Promise<Listing<JobSummary>> {
	const where =
		failing === undefined ? sql`` : sql`where ${failing ? sql`` : sql`not`} ${isFailing}`;
	const from = sql`select ${columns}, ${shownState(now)} as shown from flotilla_jobs ${where}`;
	return page.select(session, { from, orderBy: ['id'] }, described);
}

async function findJob(session: SqlSession, id: string, now: Sql): Promise<JobDetails | undefined> {
	const { rows } = await session.query(sql`
		select ${columns}, ${shownState(now)} as shown, input, context from flotilla_jobs where id = ${id}`);
	const [row] = rows;
	return (
		row && {
			...described(row),
			input: row.input === '' ? undefined : JSON.parse(String(row.input)),
			principal: JSON.parse(String(row.context)).principal,
		}
	);
}

function described(row: SqlRow): JobSummary {
	return {
		id: String(row.id),
		command: String(row.operation),
		state: row.shown as JobSummary['state'],
		key: row.ordering_key === null ? undefined : String(row.ordering_key),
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
async function retryJob(
	session: SqlSession,
	id: string,
	now: Sql,
): Promise<JobDetails | undefined> {
	const { changes } = await session.query(sql`
		update flotilla_jobs set
			idempotency_key = case when state = 'refused' or attempts = 0
				then ${madeKeys.job} || id || ' ' || cast(${now} as text) else idempotency_key end,
			attempts = case when state = 'refused' or attempts = 0 then 0 else 1 end,
			state = 'waiting', due_ms = 0
		where id = ${id} and (state not in ('waiting', 'behind') or due_ms > ${now})`);
	return changes === 0 ? undefined : findJob(session, id, now);
}

/** Deletes a job. A schedule would come back at the next start, so it stays. */
async function dropJob(session: SqlSession, id: string, now: Sql): Promise<JobDetails | undefined> {
	const found = await findJob(session, id, now);
	const { rows } = await session.query(sql`
		delete from flotilla_jobs where id = ${id} and id not like 'every/%'
		returning service, ordering_key`);
	const [dropped] = rows;
	if (dropped === undefined) return undefined;
	const { service, ordering_key: key } = dropped;
	await admitNext(session, {
		service: String(service),
		orderingKey: key === null ? undefined : String(key),
	});
	return found;
}
