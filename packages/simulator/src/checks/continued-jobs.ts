import { namesRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	enqueuesAtOnce,
	type HandlerRun,
	hasSucceeded,
	isWritingRequest,
	type RecordedStatement,
	tableOf,
	writesByTable,
	writesOf,
} from '../recording/records.ts';
import { type Cancellation, cancellationOf, isUnaware, mayHaveNoticed } from './cancellations.ts';
import type { Suspicion } from './suspicion.ts';

/** Such work is as right for a cancelled row as for any other. */
const TIDIES_UP =
	/expire|release|refund|revoke|cancel|purge|clean|delete|remove|erase|archive|export|sync|index|audit|report|survey|feedback/i;

/**
 * Finds delayed jobs that load a row which was cancelled since they were enqueued, never look at its state, and start more
 * work for it: the renewal of a subscription has it charged. `cancelledRows` finds those that also write the row.
 */
export function continuedJobs({ runs, transactions }: Recording): Suspicion[] {
	const timers = runs.filter(isTimerThatOnlyPassesOn);
	if (timers.length === 0) return [];
	const writes = new Map(
		writesByTable(transactions).map((all) => [tableOf(all[0] as RecordedStatement), all]),
	);
	return timers.flatMap((run) =>
		statementsOf(run).flatMap((query) => {
			if (query.shape.isPlatform || query.rows?.length !== 1 || !namesRows(query)) return [];
			const earlier = writes
				.get(`${run.service} ${query.shape.tables[0]}`)
				?.filter(({ transaction }) => (transaction.committedMs as number) < query.atMs);
			const cancelled = cancellationOf(query, earlier ?? []);
			const action = cancelled && blindActionOf(run, cancelled);
			return action === undefined ? [] : suspicionOf(query, cancelled as Cancellation, action);
		}),
	);
}

function isTimerThatOnlyPassesOn(run: HandlerRun): boolean {
	const { cause, actions, transactions } = run;
	if (cause?.kind !== 'enqueue' || enqueuesAtOnce(cause) || !hasSucceeded(run)) return false;
	const writes = transactions.flatMap(writesOf);
	return actions.length > 0 && writes.length === 0 && !TIDIES_UP.test(memberOf(run.address));
}

/** Returns what a job has started, unless it or that work may have checked for a cancellation. */
function blindActionOf(job: HandlerRun, cancelled: Cancellation): Action | undefined {
	if (!isUnaware(job.cause as Action, cancelled)) return undefined;
	const involved = [job, ...job.actions.flatMap(consequencesOf)];
	const mayHaveChecked = involved
		.filter(({ service }) => service === job.service)
		.flatMap(statementsOf)
		.some((one) => mayHaveNoticed(one, cancelled));
	return mayHaveChecked ? undefined : job.actions.find(startsWork);
}

function startsWork(action: Action): boolean {
	const { kind, target, effects } = action;
	if (kind === 'fetch') return isWritingRequest(target) && !TIDIES_UP.test(target);
	if (TIDIES_UP.test(memberOf(target))) return false;
	const adds = ({ shape }: RecordedStatement): boolean =>
		shape.verb === 'insert' && !TIDIES_UP.test(shape.target as string);
	return effects.some(
		(run) => run.transactions.flatMap(writesOf).some(adds) || run.actions.some(startsWork),
	);
}

function consequencesOf({ effects }: Action): readonly HandlerRun[] {
	return effects.flatMap((run) => [run, ...run.actions.flatMap(consequencesOf)]);
}

function statementsOf({ transactions }: HandlerRun): readonly RecordedStatement[] {
	return transactions.flatMap(({ statements }) => statements);
}

/** `renew` for `plans@1/renew`. */
function memberOf(address: string): string {
	return address.slice(address.indexOf('/') + 1);
}

function suspicionOf(
	query: RecordedStatement,
	{ write, state }: Cancellation,
	action: Action,
): Suspicion {
	const { run: job } = action;
	const other = write.transaction.run as HandlerRun;
	return {
		check: 'lost-update',
		name: `${job.name} ignores that its row was ${state}`,
		summary: `${job.name} read a row of '${write.shape.target}' and continued with ${action.target}, without checking its state. Since that job was enqueued, ${other.name} had set it to '${state}'.`,
		lines: [
			{ role: 'enqueued', sites: [job.cause?.site], isOwn: false },
			{ role: 'changed', sites: [write.site, write.transaction.site], isOwn: false },
			{ role: 'read', sites: [query.site, query.transaction.site], isOwn: true },
			{ role: 'sent', sites: [action.site], isOwn: true },
		],
		remedy: 'Let the job check the state of its row, or cancel it with `t.cancelJob`.',
		runs: [job, other],
		atMs: job.end?.atMs as number,
	};
}
