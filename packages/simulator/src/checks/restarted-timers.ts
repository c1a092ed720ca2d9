import { assignedValue } from '../recording/assignments.ts';
import { changesState } from '../recording/changes-state.ts';
import { concernSameRows, identifiersIn, namesRows, readBefore } from '../recording/identifiers.ts';
import { delayedJobsOf, setsTime, timeOfJob } from '../recording/moved-deadlines.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	jobKeyOf,
	type RecordedStatement,
	statementsOf,
	writesByTable,
} from '../recording/records.ts';
import { timeOf } from '../recording/stored-times.ts';
import { isStateColumn } from '../recording/values.ts';
import type { Suspicion } from './suspicion.ts';

/** A row has got another job, after a renewal or after it has come back to the state for which the first one waits. */
interface Restart {
	/** Absent for a renewal. */
	readonly left?: RecordedStatement;
	readonly job: Action;
}

/** The name of a handler that grants more time. The jobs of others may collect work, so that the first is meant to end the row. */
const RENEWS = /renew|extend|prolong|postpone|snooze|heartbeat|keep_?alive/i;

/** A comparison that is neither `=` nor `<>`. */
const ORDERING = /<(?!>)|(?<![<-]|->)>|\bbetween\b/;

/**
 * Finds delayed jobs that take a later stay of their row in a state for their own: a seat is held, released and held again,
 * and the timeout of the first hold ends the second. So it is with a lease that was renewed.
 */
export function restartedTimers({ transactions }: Recording): Suspicion[] {
	return writesByTable(transactions).flatMap((writes) =>
		writes.flatMap((write, index) => {
			const job = write.transaction.run?.cause;
			if (job?.kind !== 'enqueue' || !changesState(write) || !namesRows(write)) return [];
			const earlier = writes
				.slice(0, index)
				.filter(
					(other) => other.transaction !== write.transaction && concernSameRows(write, other),
				);
			const start = earlier.findLastIndex(({ transaction }) => transaction === job.transaction);
			if (start < 0) return [];
			const between = earlier.slice(start + 1);
			const restart = restartOf(job, between) ?? renewalOf(job, between);
			return restart && !mayHaveReason(write) ? suspicionOf(job, restart, write) : [];
		}),
	);
}

/** @param writes Those of the job's row between its enqueue and its own write, in their order. */
function restartOf(job: Action, writes: readonly RecordedStatement[]): Restart | undefined {
	const changes = writes.filter((write) => write.shape.verb === 'insert' || changesState(write));
	const back = changes.at(-1);
	const next = back && delayedJobsOf(back).find((one) => restarts(one, job));
	if (back === undefined || next === undefined) return undefined;
	// If the jobs themselves end each stay, they collect work, and an early one only finds less.
	const left = changes.find(
		(write) => leaves(write, back) && write.transaction.run?.address !== job.target,
	);
	return left && { left, job: next };
}

/** @param writes Those of the job's row between its enqueue and its own write, in their order. */
function renewalOf(job: Action, writes: readonly RecordedStatement[]): Restart | undefined {
	// `earlyTimers` checks a renewal that stores its deadline.
	const withoutDeadline = writes.filter((write) => !setsTime(write));
	const isRenewal = (one: Action): boolean =>
		RENEWS.test(one.run.address.split('/').at(-1) as string) &&
		one.run.address !== job.target &&
		// A renewal may also start a successor, whose timer is its own.
		identifiersIn(job.input).every((id) => identifiersIn(one.input).includes(id)) &&
		restarts(one, job);
	const next = withoutDeadline.flatMap(delayedJobsOf).findLast(isRenewal);
	return next && { job: next };
}

/** Whether a job waits as long as an earlier one, instead of waiting for the same deadline. */
function restarts(next: Action, job: Action): boolean {
	if (next.target !== job.target) return false;
	if (jobKeyOf(job) !== undefined && jobKeyOf(job) === jobKeyOf(next)) return false;
	const delayOf = (one: Action): number => timeOfJob(one) - one.wallMs;
	const differenceOf = (of: (one: Action) => number): number => Math.abs(of(next) - of(job));
	// A handler may take its time from the clock some moments before it enqueues.
	return 10 * differenceOf(delayOf) < differenceOf(timeOfJob);
}

/** Whether a write gives its row another state than the one to which it comes back. */
function leaves(write: RecordedStatement, back: RecordedStatement): boolean {
	if (write.transaction === back.transaction) return false;
	if (write.shape.verb === 'delete') return true;
	return write.shape.assigned
		.filter((column) => isStateColumn(column) && back.shape.assigned.includes(column))
		.some((column) => assignedValue(write, column) !== assignedValue(back, column));
}

/** Whether a job has consulted a time, another table or another service. A token would have stopped it. */
function mayHaveReason(write: RecordedStatement): boolean {
	const run = write.transaction.run as HandlerRun;
	const asks = ({ kind, order }: Action): boolean =>
		(kind === 'call' || kind === 'fetch') && order < write.order;
	const consults = (one: RecordedStatement): boolean =>
		ORDERING.test(one.shape.text) ||
		one.shape.tables.some((table) => table !== write.shape.target) ||
		(one !== write && usesTime(one));
	const queries = statementsOf(run).filter(
		({ order, shape }) => order < write.order && shape.verb === 'select' && !shape.isPlatform,
	);
	return run.actions.some(asks) || [...queries, write].some(consults);
}

function usesTime({ rows = [], used }: RecordedStatement): boolean {
	return rows
		.flatMap(Object.entries)
		.some(([column, value]) => !Number.isNaN(timeOf(value)) && (used?.has(column) ?? true));
}

function suspicionOf(job: Action, restart: Restart, write: RecordedStatement): Suspicion {
	const run = write.transaction.run as HandlerRun;
	const { left } = restart;
	const { name } = restart.job.run;
	const since = left
		? `the row had left its state, and ${name} had brought it back`
		: `${name} had renewed it`;
	return {
		check: 'lost-update',
		name: `${run.name} ignores that its timer was restarted`,
		summary: `${run.name} ended a row of '${write.shape.target}' for an earlier timer. Since that job was enqueued, ${since} with a new job.`,
		lines: [
			{ role: 'enqueued', sites: [job.site], isOwn: false },
			{ role: 'left', sites: [left?.site, left?.transaction.site], isOwn: false },
			{ role: 'restarted', sites: [restart.job.site], isOwn: false },
			{ role: 'read', sites: [readBefore(write)?.site], isOwn: true },
			{ role: 'ended', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy:
			'Give both jobs the same `jobKey`, so that the new one replaces the old one. Or compare a counter or the deadline in the row.',
		runs: [run, restart.job.run, left?.transaction.run, job.run].filter((one) => one !== undefined),
		atMs: write.transaction.committedMs as number,
	};
}
