import { type Administration, administerServices } from '../../../admin/administer.ts';
import {
	type AdministeredQueue,
	changeQueue,
	readQueue,
} from '../../../admin/administered-queue.ts';
import { applyToRows, selectRows } from '../../../admin/bulk-table.ts';
import {
	type FailedWorkStores,
	failedWorkStores,
	stillFailed,
} from '../../../admin/failed-work-store.ts';
import type { Sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { enqueuedPrefix, isScheduled } from '../model/schedule.ts';
import { discardJobs, jobTable, retryJobs } from '../store/interventions.ts';
import { findJob, listFailed, listJobs } from '../store/listing.ts';
import { type JobDetails, JobsAdmin } from './admin-contract.ts';

/** Implements `JobsAdmin`. @param queues By name of the service. */
export function administerJobs(queues: ReadonlyMap<string, AdministeredQueue>): Administration {
	return administerServices(JobsAdmin, queues, (queue) => ({
		queries: {
			list: (filter, page) =>
				readQueue(queue, (session, now) => listJobs(session, now, filter, page)),
			show: ({ id }) => readQueue(queue, (session, now) => findJob(session, id, now)),
			select: (request, page) => selectRows(queue, jobTable, { request, page }),
		},
		commands: {
			retry: ({ id }) =>
				changeQueue(queue, async (session, now) =>
					(await retryJobs(session, [id], now)).length > 0 ? findJob(session, id, now) : undefined,
				),
			discard: ({ id }) => changeQueue(queue, (session, now) => discardJob(session, id, now)),
			apply: (batch) => applyToRows(queue, jobTable, batch),
		},
	}));
}

/** The failed jobs for `flotilla work`. @param queues By name of the service. */
export function failedJobs(queues: ReadonlyMap<string, AdministeredQueue>): FailedWorkStores {
	return failedWorkStores('job', queues, (queue) => ({
		list: (filter, page) =>
			readQueue(queue, (session, now) => listFailed(session, now, filter, page)),
		details: async (id) => {
			const job = await readQueue(queue, (session, now) => findJob(session, id, now));
			return { payload: job?.input, traceId: job?.traceId };
		},
		retry: async (ids) => {
			await changeQueue(queue, (session, now) => retryJobs(session, ids, now));
			return [];
		},
		discard: async (id) => {
			if (isScheduled({ id }) || id.startsWith(enqueuedPrefix)) {
				throw stillFailed(
					`The schedule ${id} cannot be discarded. Its next run replaces this one.`,
				);
			}
			const job = await changeQueue(queue, (session, now) => discardJob(session, id, now));
			return job !== undefined;
		},
	}));
}

/** @returns The job as it was; nothing if it does not exist, or is a schedule. */
async function discardJob(
	session: SqlSession,
	id: string,
	now: Sql,
): Promise<JobDetails | undefined> {
	const found = await findJob(session, id, now);
	return (await discardJobs(session, [id])).length > 0 ? found : undefined;
}
