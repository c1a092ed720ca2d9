import { isFlotillaError } from 'flotilla';
import type { JobSummary, ReaderStatus, SagaSummary } from 'flotilla/admin';
import { withCauses } from 'flotilla/internal';
import type { Recording } from '../../recording/recording.ts';
import {
	errorOf,
	type HandlerRun,
	hasSucceeded,
	isFailedRequest,
	responseOf,
} from '../../recording/records.ts';
import { isRetryable } from '../callers.ts';
import type { WorkloadWorld } from '../workload-world.ts';
import { commandsCalling, sagaKeyOf } from './calling-sagas.ts';

/** A job, a saga, a transaction, or the events of a subscriber or a projection. */
export interface DueWork {
	/** The same in every backlog. Each attempt of a schedule has another one. */
	readonly id: string;
	/** Its state in words. */
	readonly text: string;
	/** The pieces that are left. It is 0 for a schedule, whose runs bring nothing closer to an end. */
	readonly size: number;
	/** The address of a job or a saga, or the name of a subscribing service. */
	readonly handler?: string;
	/** The completed steps of a saga. */
	readonly steps?: number;
	/** The failed attempts of a job or a saga. */
	readonly attempts?: number;
	/** Whether a further attempt is in flight, within its timeout. */
	readonly isRunning?: boolean;
}

/** In periods of `settleMs`: half of what `Settling` allows between two jobs, and for all of them. */
const THROTTLED_PERIODS = { job: 0.5, queue: 5 };

export function dueEvents(
	readers: readonly (ReaderStatus & { readonly service: string })[],
	{ app, stored, untested, recording }: WorkloadWorld,
): readonly DueWork[] {
	// A snapshot also has the cursors of services that have been removed, or that belong to other apps.
	const isAbsent = (reader: string): boolean =>
		stored !== undefined && !app.services.some(({ contract }) => contract.name === reader);
	return readers.flatMap(({ service, reader, waiting, failedKeys, backloggedKeys }) => {
		const size = waiting + failedKeys + backloggedKeys;
		// An event may carry a guessed response to a subscriber.
		const isOwn = (event: string) =>
			event.startsWith(`${service}@`) && recording.subscribers.get(event)?.has(reader);
		if (size === 0 || isAbsent(reader) || untested.values().some(isOwn)) return [];
		const text = `${reader} has events of ${service} to process`;
		return { id: text, text, size, handler: reader };
	});
}

export function dueSagas(sagas: readonly SagaSummary[], { runs }: Recording): readonly DueWork[] {
	const completed = runs.filter((run) => run.kind === 'step' && hasSucceeded(run));
	const bySaga = Map.groupBy(completed, ({ cause }) => cause?.run.key);
	return sagas.map((saga) => {
		const { id, command, attempts, state, wakeAtMs } = saga;
		const steps = new Set(bySaga.get(sagaKeyOf(saga))?.map(({ key }) => key));
		return {
			id: `saga ${command} ${id}`,
			steps: steps.size,
			text: `the saga ${command} ${id} is ${stateOf(saga)}`,
			size: 1,
			handler: command,
			attempts,
			isRunning: state !== 'failed' && wakeAtMs === undefined,
		};
	});
}

/** Leaves out the jobs that wait for a blocked saga or a low rate, lack a double, or have failed by a fault, and those behind them. */
export function dueJobs(
	jobs: readonly JobSummary[],
	blocked: readonly SagaSummary[],
	host: WorkloadWorld,
): readonly DueWork[] {
	const { recording, untested } = host;
	const calling = commandsCalling(blocked, recording);
	const running = commandsWithinDeadline(recording);
	const ids = new Set(jobs.map(({ id }) => id));
	const isAmong = (job: JobSummary, runs: readonly HandlerRun[]): boolean =>
		runs.some((run) => mayBeAttemptOf(job, run, ids));
	const throttled = throttledCommands(jobs, host);
	const isExcused = (job: JobSummary): boolean =>
		untested.has(job.command) ||
		isInDoubt(job) ||
		hadFailedBefore(job, host) ||
		(job.state === 'failed' && hasFailedByFault(job, host)) ||
		(throttled.has(job.command) && isQueued(job)) ||
		(job.state !== 'failed' && isAmong(job, calling)) ||
		(job.startedAtMs !== undefined && blocked.some(({ command }) => command === job.command));
	const excused = jobs.filter(isExcused);
	return jobs
		.filter((job) => job.state !== 'delayed' && !job.isRejected)
		.filter((job) => !excused.some((other) => other === job || isBehind(job, other, host)))
		.map((job) => ({
			id: `job ${job.command} ${job.id} ${isSchedule(job) ? job.startedAtMs : ''}`,
			text: `the job ${job.command} is ${stateOf(job)}`,
			size: isSchedule(job) ? 0 : 1,
			handler: job.command,
			attempts: job.attempts,
			isRunning: job.startedAtMs !== undefined && isAmong(job, running),
		}));
}

/** Whether work has lost the response to a command that it must not send again. It then waits for an operator, as intended. */
export function isInDoubt({ state, error }: JobSummary | SagaSummary): boolean {
	return state === 'failed' && /FLOTILLA_EXTERNAL_IN_DOUBT|FLOTILLA_EXTERNAL_FAILED/.test(error);
}

/** Whether work was already waiting for an operator in the snapshot from which the run has started. */
export function hadFailedBefore(
	{ id, state }: JobSummary | SagaSummary,
	{ stored }: WorkloadWorld,
): boolean {
	return state === 'failed' && stored?.failedWork.has(id) === true;
}

/** Whether a fault may have ended the last attempt that the policy of a job allows. It then waits for an operator, as intended. */
function hasFailedByFault(job: JobSummary, host: WorkloadWorld): boolean {
	const last = host.recording.runs.findLast(
		(run) => jobIdOf(run) === job.id && run.address === job.command,
	);
	const actions = last?.actions ?? [];
	if (actions.some((one) => one.isGuessed && responseOf(one)?.ok === false)) return true;
	// A double may be down at times, but requests that never succeed point to the app.
	const hasFailedRequest = actions.some(isFailedRequest);
	const isSuccess = (run: HandlerRun) => run.address === job.command && hasSucceeded(run);
	if (hasFailedRequest && host.recording.runs.some(isSuccess)) return true;
	// The attempt of a handler that has succeeded lasts until its response arrives.
	const endMs = last && !hasSucceeded(last) ? last.end?.atMs : undefined;
	if (!host.hadFaults(endMs)) return false;
	// A handler may have replaced the error of a call or a transaction with its own.
	const errors = [last, ...actions].map((one) => errorOf(one?.end)).flatMap(withCauses);
	const codes = errors.flatMap((error) => (isFlotillaError(error) ? error.code : []));
	return (
		hasFailedRequest ||
		[...codes, ...(/FLOTILLA_\w+/.exec(job.error) ?? [])].some(
			(code) => isRetryable(code) || code === 'FLOTILLA_WORK_CRASHED',
		)
	);
}

export function isSchedule({ id }: JobSummary): boolean {
	return /^(?:every|schedule)\//.test(id);
}

/** Whether a job may wait for the key of another one, or for its slot in a lane. */
function isBehind(job: JobSummary, other: JobSummary, host: WorkloadWorld): boolean {
	if (job.startedAtMs !== undefined || job.state !== 'due') return false;
	if (job.key !== undefined && job.key === other.key) return true;
	if (job.command !== other.command) return false;
	const lane = laneOf(job.command, host);
	return (lane?.concurrency ?? lane?.concurrencyPerGroup) !== undefined;
}

/** The commands whose `perSecond` is too low to wait for their jobs. Skipped time does not move a rate limit. */
function throttledCommands(jobs: readonly JobSummary[], host: WorkloadWorld): ReadonlySet<string> {
	const queued = jobs.filter(isQueued);
	const slow = [...Map.groupBy(queued, ({ command }) => command)].filter(
		([command, { length }]) => {
			const periods = 1_000 / (laneOf(command, host)?.perSecond ?? Infinity) / host.settleMs;
			return periods >= THROTTLED_PERIODS.job || length * periods > THROTTLED_PERIODS.queue;
		},
	);
	return new Set(slow.map(([command]) => command).filter((one) => !onlyHangs(one, host.recording)));
}

function onlyHangs(command: string, { runs }: Recording): boolean {
	const own = runs.filter(
		({ address, isSaga, isDelegated }) => address === command && !isSaga && !isDelegated,
	);
	return own.every(({ end }) => end === undefined) && own.some(({ call }) => call?.signal.aborted);
}

function isQueued({ state, startedAtMs }: JobSummary): boolean {
	return startedAtMs === undefined && (state === 'due' || state === 'retrying');
}

function laneOf(command: string, { app }: WorkloadWorld) {
	const operations = app.services.flatMap(({ contract }) => [...contract.operations.values()]);
	return operations.find(({ address }) => address === command)?.lane;
}

/** The idempotency key of a job has its id, or that of a later job with its `jobKey`, which is not among `ids`. */
function mayBeAttemptOf(job: JobSummary, run: HandlerRun, ids: ReadonlySet<string>): boolean {
	const id = run.address === job.command && jobIdOf(run);
	return typeof id === 'string' && (id === job.id || !ids.has(id));
}

function jobIdOf({ key }: HandlerRun): string | undefined {
	return /flotilla:job:(\S+)/.exec(key)?.[1];
}

/** A job stays started while it waits for its saga, and while its handler ignores its deadline. Those are left out. */
function commandsWithinDeadline({ runs }: Recording): readonly HandlerRun[] {
	// An earlier attempt may have died with its process.
	const last = new Map(runs.map((run) => [run.key, run]));
	return [...last.values()].filter(
		({ kind, end, isSaga, isDelegated, call }) =>
			kind === 'command' && !end && !isSaga && !isDelegated && !call?.signal.aborted,
	);
}

function stateOf({ state, error }: JobSummary | SagaSummary): string {
	return error === '' ? state : `${state}: ${error.split('\n', 1)[0]}`;
}
