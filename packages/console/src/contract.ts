/**
 * The contract of the console's API. The page, the commands and scripts all use it.
 *
 * @example
 * const api = httpClient(Console, { baseUrl: 'http://127.0.0.1:4318' });
 * const { rows } = await api.traces({ failed: true });
 * @module
 */

import { MeshStatusSchema } from '@flotilla/mesh/admin';
import { type QueryName, queries, Trace } from '@flotilla/opentelemetry/queries';
import {
	FailedWorkSchema,
	GroupStatus,
	JobFilter,
	JobSummary,
	LockStatus,
	ProcessHealth,
	ProcessStatus,
	ReaderStatus,
	SagaFilter,
	SagaSummary,
	TransactionInDoubt,
} from 'flotilla/admin';
import { contract, error } from 'flotilla/client';
import { z } from 'zod';
import { limits } from './limits.ts';

const name = z.string().min(1).max(limits.nameLength);
const shard = z.int().min(1).optional().describe('The shard of the item. Default: all.');
const processName = name.describe('As `faults` names it.');

/** The ways to break a process. */
export const FaultKind = z.enum(['delay', 'cut', 'freeze', 'kill']);
export type FaultKind = z.infer<typeof FaultKind>;

/** A change that an operator asked for. */
export const AuditEntry = z.object({
	id: z.int(),
	timeMs: z.number(),
	subject: z
		.string()
		.describe('The principal, with its tenant if it has one: `ada (tenant acme)`.'),
	action: z.string(),
	target: z.string(),
	outcome: z
		.enum(['done', 'rejected', 'unknown'])
		.describe('A rejected action has changed nothing.'),
	reason: z.string().describe('Empty when it is done.'),
});
export type AuditEntry = z.infer<typeof AuditEntry>;

const ofService = <Item extends z.ZodType>(item: Item) =>
	item.and(z.object({ service: z.string(), shard: z.int().optional() }));

const WorkPlace = z.object({
	service: name,
	shard,
	kind: z.enum(['event', 'job', 'saga', 'projection', 'connector']),
	id: name,
});

/** Names a piece of work. */
export type WorkPlace = z.infer<typeof WorkPlace>;

const ShownInput = z.object({
	json: z.string().optional().describe('With `(secret)` for the value of each secret field.'),
	withheld: z.string().optional().describe('Why the caller does not get it.'),
});

/** The input of a job or a saga, or the data of an event. It is empty if the work has none. */
export type ShownInput = z.infer<typeof ShownInput>;

const WorkItem = WorkPlace.extend({
	name: z.string(),
	state: z.enum(['due', 'delayed', 'retrying', 'failed']),
	attempts: z.int(),
	error: z.string(),
	nextAttemptAtMs: z.number().optional(),
	traceId: z.string().optional(),
	input: ShownInput,
});

/** A job, or other work whose last attempt has failed. */
export type WorkItem = z.infer<typeof WorkItem>;

/** A saga with its journal. The results of its steps are left out: they may be personal. */
const SagaJournal = ofService(SagaSummary).and(
	z.object({
		traceId: z.string(),
		input: ShownInput,
		steps: z.array(z.object({ name: z.string(), state: z.string(), atMs: z.number() })).readonly(),
	}),
);

const Work = z.object({
	asked: z.int().describe('The number of processes that responded.'),
	unreachable: z
		.array(z.string())
		.describe('The processes, services or lists that may be missing.'),
	truncated: z.array(z.string()).describe('The lists that have more rows than are shown.'),
	readers: z.array(ofService(ReaderStatus)),
	failed: z.array(ofService(FailedWorkSchema)).describe('The work whose last attempt has failed.'),
	jobs: z.array(ofService(JobSummary)),
	sagas: z.array(ofService(SagaSummary)),
	transactions: z.array(ofService(TransactionInDoubt)).describe('Once for each participant.'),
	locks: z.array(ofService(LockStatus)),
});

/** The work that is waiting in the app now. */
export type Work = z.infer<typeof Work>;

const FleetStatus = z.object({
	nowMs: z.number().describe('When the processes were asked.'),
	processes: z.array(ProcessStatus.and(z.object({ health: ProcessHealth.optional() }))),
	unreachable: z.array(z.object({ name: z.string(), reason: z.string() })),
	groups: z.array(GroupStatus.and(z.object({ instance: z.string() }))),
});

/** The processes of the app now, and its replicated group as each member sees it. */
export type FleetStatus = z.infer<typeof FleetStatus>;

const BulkProposal = z.object({
	list: z.enum(['sagas', 'jobs', 'work']),
	action: z.enum(['retry', 'discard', 'compensate', 'terminate']),
	filter: z
		.record(name, z.union([name, z.number(), z.boolean()]))
		.describe('As for `sagas` or `jobs`. For `work`: its `kind`, and optionally its `state`.'),
	service: name.optional(),
});

/** An action on all sagas, jobs or failed work that match a filter. */
export type BulkProposal = z.infer<typeof BulkProposal>;

const BulkAction = BulkProposal.extend({
	id: z.string(),
	state: z.enum(['counting', 'ready', 'running', 'done', 'stopped', 'failed']),
	total: z.int().describe('The number of items that matched when it became ready.'),
	changed: z.int(),
	skipped: z.int().describe('The number of items that no longer matched at their turn.'),
	stillFailed: z.int(),
	failedAgain: z.int().describe('The number of items that failed within 30 seconds after a retry.'),
	examples: z.array(WorkPlace.extend({ id: z.string() })).describe('The first five of them.'),
	problem: z.string().describe('Why it has failed, or why items may be missing; or empty.'),
});

/** A bulk action with its progress. */
export type BulkAction = z.infer<typeof BulkAction>;

const Reason = z.object({ reason: z.string() });

const Place = z.object({ service: name.optional(), cursor: z.string().optional() });

const pageOf = <Item extends z.ZodType>(item: Item) =>
	z.object({
		rows: z.array(ofService(item)),
		next: z.string().optional().describe('The cursor of the next page.'),
		unreachable: z.array(z.string()),
	});

const get = (path: string, description: string) =>
	({ description, auth: 'viewer', http: `GET /${path}` }) as const;

const stored = <Name extends QueryName>(query: Name, description: string) => ({
	...get(query, description),
	input: queries[query].input as (typeof queries)[Name]['input'],
	output: queries[query].output as (typeof queries)[Name]['output'],
});

const change = <Fields extends z.ZodRawShape>(path: string, description: string, fields: Fields) =>
	({
		description,
		auth: 'operator',
		http: `POST /${path}`,
		input: z
			.object({ confirm: z.literal(true).describe('States that you mean it.') })
			.extend(fields),
		output: AuditEntry,
		errors: {
			rejected: error(AuditEntry, { status: 409 }),
			unknown: error(AuditEntry, { status: 424 }),
		},
		timeoutMs: 2 * limits.changeMs,
	}) as const;

/** Each operation has the route `/api/v1/` and its name. Times are milliseconds since 1970. */
export const Console = contract('console', {
	version: 1,
	// On the port of a collector, `/v1` belongs to OTLP.
	http: { prefix: '/api' },
	description: 'Kept telemetry, waiting work, and the changes of operators.',
	queries: {
		map: stored('map', 'Lists services, external processes, databases and the calls between them.'),
		traces: stored('traces', 'Searches the kept traces, newest first.'),
		trace: {
			...get('trace', 'Returns a trace with its spans and log lines, if it is kept.'),
			input: queries.trace.input,
			output: z.object({ trace: Trace.nullable() }),
		},
		logs: stored('logs', 'Searches the logs, newest first.'),
		operations: stored('operations', 'Lists rate, errors and duration of each operation.'),
		history: stored('history', 'Returns rate, errors and duration over time.'),
		metrics: stored('metrics', 'Lists the metrics.'),
		metric: stored('metric', 'Returns the series of a metric.'),
		processes: stored('processes', 'Lists the processes that have sent telemetry.'),
		runs: stored('runs', 'Lists the starts of apps.'),
		marks: stored('marks', 'Lists deploys and faults.'),
		slos: stored('slos', 'Lists the SLOs of operations.'),
		alerts: stored('alerts', 'Lists missed SLOs.'),
		status: stored('status', 'Returns the size of the store and its warnings.'),
		session: {
			...get('session', 'Returns the name and the role of the caller.'),
			input: z.object({}),
			output: z.object({ subject: z.string(), role: z.enum(['viewer', 'operator']) }),
		},
		fleet: {
			...get('fleet', 'Lists the running processes, and those that do not respond.'),
			input: z.object({}),
			output: FleetStatus,
			timeoutMs: 3 * limits.healthMs,
		},
		work: {
			...get('work', 'Lists waiting events, jobs, sagas, transactions and locks.'),
			input: z.object({}),
			output: Work,
		},
		sagas: {
			...get('sagas', 'Searches the sagas, newest first.'),
			input: SagaFilter.and(Place),
			output: pageOf(SagaSummary),
			errors: { failed: error(Reason, { status: 424 }) },
		},
		jobs: {
			...get('jobs', 'Searches the jobs, oldest first.'),
			input: JobFilter.and(Place),
			output: pageOf(JobSummary),
			errors: { failed: error(Reason, { status: 424 }) },
		},
		bulk: {
			...get('bulk', 'Lists the latest bulk actions with their progress, newest first.'),
			input: z.object({}),
			output: z.object({ rows: z.array(BulkAction) }),
		},
		item: {
			...get('item', 'Returns a job or other failed work. Only an operator gets its input.'),
			input: WorkPlace,
			output: z.object({ item: WorkItem.nullable(), unreachable: z.array(z.string()) }),
		},
		saga: {
			...get('saga', 'Returns a saga with its journal, if a process has it.'),
			input: z.object({ id: name, service: name.optional() }),
			output: z.object({ saga: SagaJournal.nullable() }),
		},
		mesh: {
			...get('mesh', 'Returns the rules, calls and certificates of the mesh, if there is one.'),
			input: z.object({}),
			output: z.object({ mesh: MeshStatusSchema.nullable(), unreachable: z.array(z.string()) }),
		},
		faults: {
			...get('faults', 'Lists the processes that can be broken, each with its current fault.'),
			input: z.object({}),
			output: z.object({
				rows: z.array(
					z.object({
						process: z.string(),
						processId: z.int(),
						fault: z.object({ kind: FaultKind, untilMs: z.number() }).optional(),
					}),
				),
			}),
		},
		audit: {
			...get('audit', 'Lists the changes of operators, newest first.'),
			input: z.object({
				cursor: z
					.string()
					.regex(/^\d{1,15}$/)
					.optional(),
			}),
			output: z.object({ rows: z.array(AuditEntry), next: z.string().optional() }),
		},
	},
	commands: {
		decideWork: change('decide-work', 'Retries failed work now, or discards it.', {
			...WorkPlace.shape,
			action: z.enum(['retry', 'discard']),
		}),
		decideJob: change('decide-job', 'Runs a job again now, or deletes it.', {
			service: name,
			shard,
			id: name,
			action: z.enum(['retry', 'discard']),
		}),
		decideSaga: change('decide-saga', 'Resumes a saga now, compensates it, or terminates it.', {
			service: name,
			id: name,
			action: z.enum(['retry', 'compensate', 'terminate']),
		}),
		prepareBulk: {
			description: 'Begins to count the items of a bulk action. It changes nothing.',
			auth: 'operator',
			http: 'POST /prepare-bulk',
			input: BulkProposal,
			output: z.object({ id: z.string() }),
			errors: { busy: error(Reason, { status: 409 }) },
		},
		startBulk: change('start-bulk', 'Begins to change the items that a bulk action has counted.', {
			id: name,
			perSecond: z.int().min(1),
			all: z.boolean().optional().describe('Must be true if the filter is empty.'),
		}),
		stopBulk: change('stop-bulk', 'Stops a bulk action after its current batch.', { id: name }),
		beginFault: change('begin-fault', 'Breaks a process for a while.', {
			process: processName,
			kind: FaultKind,
			forSeconds: z
				.int()
				.min(1)
				.max(limits.faultSeconds)
				.describe('A kill lasts until the successor is ready.'),
		}),
		endFault: change('end-fault', 'Ends the fault of a process early.', { process: processName }),
	},
});
