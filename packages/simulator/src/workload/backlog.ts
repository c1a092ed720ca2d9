import {
	type AdminCallOptions,
	type AdminPage,
	adminClient,
	allPages,
	EventsAdmin,
	type JobSummary,
	JobsAdmin,
	ProjectionsAdmin,
	type ReaderStatus,
	type SagaSummary,
	SagasAdmin,
	TransactionsAdmin,
} from 'flotilla/admin';
import { messageOf } from '../kernel/assertions.ts';
import type { Recording } from '../recording/recording.ts';
import { commandsCalling, withCallingSagas } from './calling-sagas.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** The work that an app has yet to do. */
export interface Backlog {
	readonly due: readonly DueWork[];
	/** The addresses of the sagas that wait for a signal or a timer. */
	readonly waiting: ReadonlySet<string>;
	/** The delayed jobs and the sleeping sagas, the earliest first. */
	readonly timers: readonly Timer[];
	/** When schedules run next, in milliseconds since 1970, the earliest first. They never end. */
	readonly schedulesMs: readonly number[];
}

/** A job, a saga, a transaction, or the events of a subscriber or a projection. */
export interface DueWork {
	/** The same in every backlog. */
	readonly id: string;
	/** Its state in words. */
	readonly text: string;
	/** The pieces that are left. It is 0 for a schedule, whose runs bring nothing closer to an end. */
	readonly size: number;
	/** The address of a job or a saga, or the name of a subscribing service. */
	readonly handler?: string;
	/** The failed attempts of a job or a saga. */
	readonly attempts?: number;
	/** Whether a further attempt is in flight, within its timeout. */
	readonly isRunning?: boolean;
}

export interface Timer {
	/** The address of the job or the saga. */
	readonly command: string;
	/** When it continues, in milliseconds since 1970. */
	readonly atMs: number;
}

const TIMEOUT_MS = 2_000;
/** A timer that is further away means never, like that of a subscription that ends in the year 9999. */
const NEVER_MS = 100 * 365 * 86_400_000;

/** Asks the operator API. A process that does not respond counts as due work. */
export async function backlogOf(host: WorkloadWorld): Promise<Backlog> {
	const { world, app, recording, untested } = host;
	const hasProjections = app.services.some(({ projections = [] }) => projections.length > 0);
	const due: DueWork[] = [];
	const add = (text: string, size = 1) => due.push({ id: text, text, size });
	const list = async <Item>(query: (options: AdminCallOptions) => Promise<AdminPage<Item>>) => {
		try {
			const { items, isComplete } = await allPages(query, { timeoutMs: TIMEOUT_MS });
			if (!isComplete) add('a process does not respond');
			return items;
		} catch (error) {
			add(messageOf(error));
			return [];
		}
	};
	const [readers, jobs, sagas, prepared, projections] = await Promise.all([
		list((options) => adminClient(EventsAdmin, world).readers({}, options)),
		list((options) => adminClient(JobsAdmin, world).list({}, options)),
		list((options) => adminClient(SagasAdmin, world).list({ open: true }, options)),
		list((options) => adminClient(TransactionsAdmin, world).list({}, options)),
		hasProjections ? list((options) => adminClient(ProjectionsAdmin, world).list({}, options)) : [],
	]);
	const nowMs = Date.now();
	const waiting = sagas.filter((saga) => isWaiting(saga, nowMs));
	const excused = sagas.filter((saga) => waiting.includes(saga) || untested.has(saga.command));
	const blocked = withCallingSagas(excused, sagas, recording);
	due.push(
		...readers
			.filter((status) => !lacksDouble(status, host))
			.map(dueEvents)
			.filter(({ size }) => size > 0),
		...readyJobs(jobs, blocked, host).map((job) => dueJob(job, recording)),
		...sagas.filter((saga) => !blocked.includes(saga)).map(dueSaga),
	);
	for (const { service, id } of prepared) add(`the transaction ${id} of ${service} is in doubt`);
	for (const { projection, state, lagPositions } of projections) {
		if (state === 'building' || (state === 'live' && lagPositions !== 0))
			add(`the projection ${projection} is behind`, lagPositions || 1);
	}
	const delayed = jobs.filter(({ state }) => state === 'delayed');
	return {
		due,
		waiting: new Set(waiting.flatMap(({ state, command }) => (state === 'waiting' ? command : []))),
		timers: timersOf(
			delayed.filter((job) => !isSchedule(job)),
			waiting,
		),
		schedulesMs: timersOf(delayed.filter(isSchedule), []).map(({ atMs }) => atMs),
	};
}

type Reader = ReaderStatus & { readonly service: string };

/** An event may carry a guessed response to a subscriber. */
function lacksDouble({ service, reader }: Reader, { untested, recording }: WorkloadWorld): boolean {
	return untested
		.values()
		.some(
			(event) => event.startsWith(`${service}@`) && recording.subscribers.get(event)?.has(reader),
		);
}

function dueEvents(status: Reader): DueWork {
	const { service, reader, waiting, failedKeys, backloggedKeys } = status;
	const text = `${reader} has events of ${service} to process`;
	return { id: text, text, handler: reader, size: waiting + failedKeys + backloggedKeys };
}

function dueJob(job: JobSummary, recording: Recording): DueWork {
	const { id, command, attempts, startedAtMs } = job;
	return {
		id: `job ${command} ${id}`,
		text: `the job ${command} is ${stateOf(job)}`,
		size: isSchedule(job) ? 0 : 1,
		handler: command,
		attempts,
		isRunning: startedAtMs !== undefined && runsWithinDeadline(command, recording),
	};
}

/** A job stays started while it waits for its saga, and while its handler ignores its deadline. */
function runsWithinDeadline(command: string, { runs }: Recording): boolean {
	const own = runs.filter((run) => run.address === command && !run.isSaga && !run.isDelegated);
	// An earlier attempt may have died with its process.
	const last = new Map(own.map((run) => [run.key, run]));
	return last.values().some(({ end, call }) => end === undefined && call?.signal.aborted === false);
}

function dueSaga(saga: SagaSummary): DueWork {
	const { id, command, attempts, state, wakeAtMs } = saga;
	return {
		id: `saga ${command} ${id}`,
		text: `the saga ${command} ${id} is ${stateOf(saga)}`,
		size: 1,
		handler: command,
		attempts,
		isRunning: state !== 'failed' && wakeAtMs === undefined,
	};
}

function timersOf(jobs: readonly JobSummary[], sagas: readonly SagaSummary[]): readonly Timer[] {
	return [
		...jobs.map(({ command, dueAtMs }) => ({ command, atMs: dueAtMs })),
		...sagas.flatMap(({ command, wakeAtMs: atMs }) =>
			atMs === undefined ? [] : { command, atMs },
		),
	]
		.filter(({ atMs }) => atMs < Date.now() + NEVER_MS)
		.sort((left, right) => left.atMs - right.atMs);
}

/** A saga may wait for a signal that never comes. */
function isWaiting({ state, wakeAtMs = Infinity }: SagaSummary, nowMs: number): boolean {
	return state === 'expected' || (state === 'waiting' && wakeAtMs > nowMs);
}

/** A job may wait for a saga or lack a double, and hold up the others of its key. */
function readyJobs(
	jobs: readonly JobSummary[],
	blocked: readonly SagaSummary[],
	{ recording, untested }: WorkloadWorld,
): readonly JobSummary[] {
	const calling = commandsCalling(blocked, recording);
	const excused = jobs.filter(
		({ command, state, startedAtMs }) =>
			untested.has(command) ||
			(calling.has(command) && (state === 'retrying' || startedAtMs !== undefined)) ||
			(startedAtMs !== undefined && blocked.some((saga) => saga.command === command)),
	);
	return jobs.filter(
		(job) =>
			job.state !== 'delayed' &&
			!job.isRejected &&
			!excused.some((other) => other === job || (job.key !== undefined && other.key === job.key)),
	);
}

function isSchedule({ id }: JobSummary): boolean {
	return /^(?:every|schedule)\//.test(id);
}

function stateOf({ state, error }: JobSummary | SagaSummary): string {
	return error === '' ? state : `${state}: ${error.split('\n', 1)[0]}`;
}
