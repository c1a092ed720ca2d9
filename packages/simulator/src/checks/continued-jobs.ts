import { namesRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	enqueuesAtOnce,
	type HandlerRun,
	hasSucceeded,
	isWritingRequest,
	type RecordedStatement,
	statementsOf,
	tableOf,
	writesByTable,
	writesOf,
} from '../recording/records.ts';
import { isCalledOff } from '../recording/values.ts';
import { type Cancellation, cancellationOf, isUnaware, mayHaveNoticed } from './cancellations.ts';
import type { Suspicion } from './suspicion.ts';

/** Other work, such as a receipt or a payout, is often right for a row that has ended. */
const CONTINUES = /renew|recur|charge|bill|invoice|dunning|remind|ship|dispatch|activate/i;
const GIVES_BACK = /refund|release|revoke|cancel|audit/i;

/** How many events, jobs and calls may lie between a job and its harm. A chain of jobs may be endless. */
const DEPTH_MAX = 4;

/**
 * Finds delayed jobs that load a row which was cancelled since they were enqueued, never look at its state, and start more
 * work for it: the renewal of a subscription has it charged. `cancelledRows` finds those that also write the row.
 */
export function continuedJobs({ runs, transactions }: Recording): Suspicion[] {
	const timers = runs.filter(isContinuingTimer);
	if (timers.length === 0) return [];
	const writes = new Map(
		writesByTable(transactions).map((all) => [tableOf(all[0] as RecordedStatement), all]),
	);
	return timers.flatMap((job) =>
		statementsOf(job).flatMap((query) => {
			if (query.shape.isPlatform || query.rows?.length !== 1 || !namesRows(query)) return [];
			const all = writes.get(`${job.service} ${query.shape.tables[0]}`) ?? [];
			if (all.some(({ transaction }) => transaction.run === job)) return [];
			const earlier = all.filter(
				({ transaction }) => (transaction.committedMs as number) < query.atMs,
			);
			const cancelled = cancellationOf(query, earlier);
			if (cancelled === undefined || !isCalledOff(cancelled.state)) return [];
			const work = isBlindTo(job, cancelled) ? workOf(job) : undefined;
			return work === undefined ? [] : suspicionOf(query, cancelled, work);
		}),
	);
}

function isContinuingTimer(run: HandlerRun): boolean {
	const { cause, operation } = run;
	if (cause?.kind !== 'enqueue' || enqueuesAtOnce(cause) || !hasSucceeded(run)) return false;
	const name = operation?.name ?? '';
	return CONTINUES.test(name) && !GIVES_BACK.test(name);
}

/** Whether neither a job, nor its sender, nor the work that it has started may have known of a cancellation. */
function isBlindTo(job: HandlerRun, cancelled: Cancellation): boolean {
	if (!isUnaware(job.cause as Action, cancelled)) return false;
	return ![job, ...job.actions.flatMap((action) => consequencesOf(action))]
		.filter(({ service }) => service === job.service)
		.flatMap(statementsOf)
		.some((one) => mayHaveNoticed(one, cancelled));
}

/** Returns the line with which a job has added a row or sent a request, itself or through others. */
function workOf(job: HandlerRun): Action | RecordedStatement | undefined {
	const isWork = (run: HandlerRun): boolean =>
		!GIVES_BACK.test(run.name) && (insertOf(run) !== undefined || run.actions.some(sendsWork));
	return (
		job.actions.find((one) => sendsWork(one) || consequencesOf(one).some(isWork)) ?? insertOf(job)
	);
}

function sendsWork({ kind, target }: Action): boolean {
	return kind === 'fetch' && isWritingRequest(target) && !GIVES_BACK.test(target);
}

function insertOf({ transactions }: HandlerRun): RecordedStatement | undefined {
	return transactions
		.flatMap(writesOf)
		.find(({ shape }) => shape.verb === 'insert' && !GIVES_BACK.test(shape.target as string));
}

function consequencesOf({ effects }: Action, depth = 1): readonly HandlerRun[] {
	if (depth > DEPTH_MAX) return [];
	return effects.flatMap((run) => [
		run,
		...run.actions.flatMap((one) => consequencesOf(one, depth + 1)),
	]);
}

function suspicionOf(
	query: RecordedStatement,
	{ write, state }: Cancellation,
	work: Action | RecordedStatement,
): Suspicion {
	const job = query.transaction.run as HandlerRun;
	const other = write.transaction.run as HandlerRun;
	return {
		check: 'lost-update',
		name: `${job.name} ignores that its row was ${state}`,
		summary: `${job.name} read a row of '${write.shape.target}' and continued its work, without checking its state. Since that job was enqueued, ${other.name} had set it to '${state}'.`,
		lines: [
			{ role: 'enqueued', sites: [job.cause?.site], isOwn: false },
			{ role: 'changed', sites: [write.site, write.transaction.site], isOwn: false },
			{ role: 'read', sites: [query.site, query.transaction.site], isOwn: true },
			{ role: 'continued', sites: [work.site], isOwn: true },
		],
		remedy: 'Let the job check the state of its row, or cancel it with `t.cancelJob`.',
		runs: [job, other],
		atMs: job.end?.atMs as number,
	};
}
