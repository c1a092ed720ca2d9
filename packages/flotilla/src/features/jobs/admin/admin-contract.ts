import { z } from 'zod';
import { type BulkApply, type BulkSelect, bulkOperations } from '../../../admin/bulk-contract.ts';
import { type AdminContract, type AdminOperation, adminContract } from '../../../admin/contract.ts';
import { filterText, type QueueFilter, queueFilterFields } from '../../../admin/queue-filter.ts';
import { ById, objectOf, PrincipalSchema, type SchemaOf } from '../../../admin/schemas.ts';
import type { Principal } from '../../../context/principal.ts';
import { type JobState, jobStates } from '../model/job-life.ts';

/** A job in the queue of the service that enqueued it. Times are milliseconds since 1970. */
export interface JobSummary {
	readonly id: string;
	/** `mailer@1/receipt` */
	readonly command: string;
	/** The group by which filters and metrics count it. */
	readonly state: 'due' | 'delayed' | 'retrying' | 'failed';
	/** Its exact state, as its row stores it. */
	readonly phase: JobState;
	/** Whether it failed with a declared error. Such a job does not hold up its key, and is deleted after `rejectedJobRetentionMs`. */
	readonly isRejected: boolean;
	/** Its ordering key. */
	readonly key?: string | undefined;
	readonly dueAtMs: number;
	/** The number of failed attempts. */
	readonly attempts: number;
	/** The last error; empty if there was none. */
	readonly error: string;
	readonly sentAtMs: number;
	/** Set while it runs, or waits for its saga: since when. */
	readonly startedAtMs?: number | undefined;
	/** The last progress that its handler has reported, as JSON. */
	readonly progress?: string | undefined;
}

/** A job with the data that may be personal. */
export interface JobDetails extends JobSummary {
	readonly input?: unknown;
	readonly principal?: Principal | undefined;
	/** The trace of the call that has enqueued it. Its attempts are in it. */
	readonly traceId?: string | undefined;
}

/** Selects jobs. */
export interface JobFilter extends QueueFilter {
	/** Its ordering key, or its `jobKey`. */
	readonly key?: string | undefined;
	readonly state?: JobSummary['state'] | undefined;
	/** Only the jobs that have failed at least once (true), or only the others (false). */
	readonly failing?: boolean | undefined;
}

const summary = {
	id: z.string(),
	command: z.string(),
	state: z.enum(['due', 'delayed', 'retrying', 'failed']),
	phase: z.enum(jobStates),
	isRejected: z.boolean(),
	key: z.string().optional(),
	dueAtMs: z.number(),
	attempts: z.int(),
	error: z.string(),
	sentAtMs: z.number(),
	startedAtMs: z.number().optional(),
	progress: z.string().optional(),
};

/** The schema of a `JobFilter`. */
export const JobFilter: SchemaOf<JobFilter> = objectOf<JobFilter>({
	...queueFilterFields,
	key: filterText.describe('The ordering key, or the job key.'),
	state: summary.state.optional(),
	failing: z.boolean().optional().describe('Whether the job has failed at least once.'),
});

/**
 * The changes that operators make to jobs. In bulk, `retry` takes delayed jobs only if the filter has the state `delayed`,
 * and `discard` leaves schedules out.
 */
export type JobAction = 'retry' | 'discard';

const bulk = bulkOperations('jobs', ['retry', 'discard'], JobFilter);

/** The schema of a `JobSummary`. */
export const JobSummary: SchemaOf<JobSummary> = objectOf<JobSummary>(summary);

const JobDetails = objectOf<JobDetails>({
	...summary,
	input: z.unknown().optional(),
	principal: PrincipalSchema.optional(),
	traceId: z.string().optional(),
});

/** The admin operations behind `flotilla jobs`. */
export const JobsAdmin: AdminContract<{
	scope: 'service';
	queries: {
		list: AdminOperation<JobFilter, JobSummary>;
		show: AdminOperation<ById, JobDetails>;
		select: BulkSelect<JobAction, JobFilter>;
	};
	commands: {
		retry: AdminOperation<ById, JobDetails>;
		discard: AdminOperation<ById, JobDetails>;
		apply: BulkApply<JobAction, JobFilter>;
	};
}> = adminContract('jobs', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the jobs, oldest first, and then the schedules.',
			input: JobFilter,
			output: JobSummary,
		},
		show: { description: 'Show a job with its input.', input: ById, output: JobDetails },
		select: bulk.select,
	},
	commands: {
		retry: { description: 'Run a failed or delayed job now.', input: ById, output: JobDetails },
		discard: { description: 'Delete a job.', input: ById, output: JobDetails },
		apply: bulk.apply,
	},
});
