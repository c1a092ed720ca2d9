import {
	type AdminCallOptions,
	type AdminPage,
	adminClient,
	allPages,
	EventsAdmin,
	type JobSummary,
	JobsAdmin,
	ProjectionsAdmin,
	type SagaSummary,
	SagasAdmin,
	TransactionsAdmin,
} from 'flotilla/admin';
import { messageOf } from '../kernel/assertions.ts';
import type { Recording } from '../recording/recording.ts';
import type { World } from '../scenario/scenario.ts';
import { withCallingSagas } from './calling-sagas.ts';

/** The work that an app has yet to do. */
export interface Backlog {
	/** The work that is due, in words. */
	readonly due: readonly string[];
	/** The addresses of its jobs and sagas, and the names of its subscribing services. */
	readonly handlers: ReadonlySet<string>;
	/** The addresses of the sagas that wait for a signal or a timer. */
	readonly waiting: ReadonlySet<string>;
	/** The delayed jobs and the sleeping sagas, the earliest first. */
	readonly timers: readonly Timer[];
	/** When schedules run next, in milliseconds since 1970, the earliest first. They never end. */
	readonly schedulesMs: readonly number[];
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
export async function backlogOf(
	world: World,
	{ hasProjections, recording }: { hasProjections: boolean; recording: Recording },
): Promise<Backlog> {
	const due: string[] = [];
	const list = async <Item>(query: (options: AdminCallOptions) => Promise<AdminPage<Item>>) => {
		try {
			const { items, isComplete } = await allPages(query, { timeoutMs: TIMEOUT_MS });
			if (!isComplete) due.push('a process does not respond');
			return items;
		} catch (error) {
			due.push(messageOf(error));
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
	const behind = readers.filter((one) => one.waiting + one.failedKeys + one.backloggedKeys > 0);
	const blocked = withCallingSagas(waiting, sagas, recording);
	const readyJobs = dueJobs(jobs, blocked);
	const readySagas = sagas.filter((saga) => !blocked.includes(saga));
	for (const { service, reader } of behind)
		due.push(`${reader} has events of ${service} to process`);
	for (const job of readyJobs) due.push(`the job ${job.command} is ${stateOf(job)}`);
	for (const saga of readySagas)
		due.push(`the saga ${saga.command} ${saga.id} is ${stateOf(saga)}`);
	for (const { service, id } of prepared)
		due.push(`the transaction ${id} of ${service} is in doubt`);
	for (const { projection, state, lagPositions } of projections) {
		if (state === 'building' || (state === 'live' && lagPositions !== 0))
			due.push(`the projection ${projection} is behind`);
	}
	const delayed = jobs.filter(({ state }) => state === 'delayed');
	return {
		due: [...new Set(due)],
		handlers: new Set([
			...behind.map(({ reader }) => reader),
			...[...readyJobs, ...readySagas].map(({ command }) => command),
		]),
		waiting: new Set(waiting.flatMap(({ state, command }) => (state === 'waiting' ? command : []))),
		timers: timersOf(
			delayed.filter((job) => !isSchedule(job)),
			waiting,
		),
		schedulesMs: timersOf(delayed.filter(isSchedule), []).map(({ atMs }) => atMs),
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

/** A job may wait for its saga, and hold up the others of its key. */
function dueJobs(
	jobs: readonly JobSummary[],
	waiting: readonly SagaSummary[],
): readonly JobSummary[] {
	const withSaga = jobs.filter(
		({ command, startedAtMs }) =>
			startedAtMs !== undefined && waiting.some((saga) => saga.command === command),
	);
	return jobs.filter(
		(job) =>
			job.state !== 'delayed' &&
			!job.isRejected &&
			!withSaga.some((other) => other === job || (job.key !== undefined && other.key === job.key)),
	);
}

function isSchedule({ id }: JobSummary): boolean {
	return /^(?:every|schedule)\//.test(id);
}

function stateOf({ state, error }: JobSummary | SagaSummary): string {
	return error === '' ? state : `${state}: ${error.split('\n', 1)[0]}`;
}
