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
import { messageOf } from '../../kernel/assertions.ts';
import type { WorkloadWorld } from '../workload-world.ts';
import { withCallingSagas } from './calling-sagas.ts';
import {
	type DueWork,
	dueEvents,
	dueJobs,
	dueSagas,
	hadFailedBefore,
	isInDoubt,
	isSchedule,
} from './due-work.ts';

/** The work that an app has yet to do. */
export interface Backlog {
	readonly due: readonly DueWork[];
	/** The addresses of the sagas that wait for a signal or a timer. */
	readonly waiting: ReadonlySet<string>;
	/** The delayed jobs and the sleeping sagas, the earliest first. */
	readonly timers: readonly Timer[];
	/** The next run of each schedule, the earliest first. They never end. */
	readonly schedules: readonly Timer[];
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
	// The jobs and sagas of a moving tenant are in no queue.
	if (host.isMoving()) add('a tenant is moving between shards');
	const [readers, jobs, sagas, prepared, projections] = await Promise.all([
		list((options) => adminClient(EventsAdmin, world).readers({}, options)),
		list((options) => adminClient(JobsAdmin, world).list({}, options)),
		list((options) => adminClient(SagasAdmin, world).list({ open: true }, options)),
		list((options) => adminClient(TransactionsAdmin, world).list({}, options)),
		hasProjections ? list((options) => adminClient(ProjectionsAdmin, world).list({}, options)) : [],
	]);
	const nowMs = Date.now();
	const waiting = sagas.filter((saga) => isWaiting(saga, nowMs));
	const excused = sagas.filter(
		(saga) =>
			waiting.includes(saga) ||
			untested.has(saga.command) ||
			isInDoubt(saga) ||
			hadFailedBefore(saga, host),
	);
	const blocked = withCallingSagas(excused, sagas, recording);
	const ready = sagas.filter((saga) => !blocked.includes(saga));
	due.push(
		...dueEvents(readers, host),
		...dueJobs(jobs, blocked, host),
		...dueSagas(ready, recording),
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
		schedules: timersOf(delayed.filter(isSchedule), []),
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
