import {
	type AdminOrigin,
	adminClient,
	type JobAction,
	type JobDetails,
	type JobFilter,
	type JobSummary,
	JobsAdmin,
} from 'flotilla/admin';
import { onShardText } from '../terminal/on-shard.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration } from '../terminal/quantity.ts';
import { details, rootCause, table } from '../terminal/table.ts';
import { type BulkArguments, isEmpty, rejectBulkOptions, runBulk } from './bulk.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList } from './print-page.ts';
import { type QueueArguments, queueFilterOf, serviceWith } from './queue-arguments.ts';

export { lanes, pause, resume } from './lanes.ts';

const DAY_MS = 86_400_000;

type FilterArguments = QueueArguments & Pick<JobFilter, 'key' | 'state' | 'failing'>;
type ChangeArguments = FilterArguments & BulkArguments;

const jobsOf = (options: TargetArguments) => adminClient(JobsAdmin, connectTo(options));

export async function list(options: ListArguments & FilterArguments): Promise<void> {
	const client = jobsOf(options);
	const filter = filterOf(options);
	await printList(
		(page) => client.list(filter, page),
		options,
		(jobs) => {
			if (jobs.length === 0) return isEmpty(filter) ? 'No job waits here.' : 'No job matches.';
			const rows = jobs
				.toSorted(byUrgency)
				.map((job) => [
					job.id,
					onShardText(job.service, job.shard),
					job.command,
					stateOf(job),
					String(job.attempts),
					rootCause(job.error),
				]);
			return table([['ID', 'FROM', 'COMMAND', 'STATE', 'FAILURES', 'LAST ERROR'], ...rows]);
		},
	);
}

export async function show(id: string, options: TargetArguments): Promise<void> {
	const jobs = found(await jobsOf(options).show({ id }), missing(id));
	printRows(jobs, options.json, () => jobs.map(description).join('\n\n'));
}

export async function retry(id: string | undefined, options: ChangeArguments): Promise<void> {
	if (id === undefined) return changeMany('retry', options);
	const page = await changeOne('retry', id, options);
	const jobs = found(page, missing(id, ' that waits for a later time or a decision'));
	printRows(jobs, options.json, () =>
		jobs.map(({ command }) => `${command} runs again.`).join('\n'),
	);
}

export async function discard(id: string | undefined, options: ChangeArguments): Promise<void> {
	if (id === undefined) return changeMany('discard', options);
	const jobs = found(await changeOne('discard', id, options), missing(id));
	printRows(jobs, options.json, () =>
		jobs.map((job) => `This job will never run again:\n${description(job)}`).join('\n'),
	);
}

async function changeOne(action: JobAction, id: string, options: ChangeArguments) {
	rejectBulkOptions(filterOf(options), options);
	const client = jobsOf(options);
	return client[action](
		{ id },
		{ service: await serviceWith(client, id, options.service), shard: options.shard },
	);
}

function changeMany(action: JobAction, options: ChangeArguments): Promise<void> {
	return runBulk(jobsOf(options), { action, filter: filterOf(options), noun: 'job' }, options);
}

function filterOf(options: FilterArguments): JobFilter {
	const { key, state, failing } = options;
	return { ...queueFilterOf(options), key, state, failing };
}

function missing(id: string, condition = ''): string {
	return `There is no job '${id}'${condition} here. See \`flotilla jobs list\`.`;
}

/** The jobs that need a decision first, then those that are being retried, then the others as they are due. */
function byUrgency(left: JobSummary, right: JobSummary): number {
	const rank = ({ state }: JobSummary): number => ['retrying', 'failed'].indexOf(state);
	return rank(right) - rank(left) || left.dueAtMs - right.dueAtMs;
}

function stateOf({ phase, dueAtMs, progress }: JobSummary): string {
	if (phase === 'running' && progress) return `running: ${progress.slice(0, 40)}`;
	if (phase !== 'delayed') return phase;
	const waitMs = Math.max(0, dueAtMs - Date.now());
	// Far away, the day says more than the hours until then.
	return waitMs < 2 * DAY_MS
		? `due in ${duration(waitMs)}`
		: `due on ${new Date(dueAtMs).toISOString().slice(0, 10)}`;
}

function description(job: JobDetails & AdminOrigin<'service'>): string {
	return details({
		job: job.id,
		command: job.command,
		input: JSON.stringify(job.input),
		from: onShardText(job.service, job.shard),
		for: job.principal?.subject,
		tenant: job.principal?.tenant,
		key: job.key,
		sent: new Date(job.sentAtMs).toISOString(),
		state: stateOf(job),
		progress: job.progress,
		failures: String(job.attempts),
		'last error': job.error,
	});
}
