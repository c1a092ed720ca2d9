// The states and events of `job-life.ts` as SQL. States are literals, because only then does a condition match a partial index.
// Each condition begins with its column, so an alias of the table can precede it.

import { type Sql, sql, sqlOf } from '../../../database/statements/sql.ts';
import { holds, type JobEvent, type JobState, jobStates, nextState } from '../model/job-life.ts';

/** An event as the parts of a statement: `update … set state = ${to} where ${from}`. */
export interface Transition {
	/** The condition for the states that the event leaves. */
	readonly from: Sql;
	/** The next state, from the columns of the row. An event that ends a job deletes the row instead. */
	readonly to: Sql;
}

function transitionOf(event: JobEvent): Transition {
	const sources = jobStates.filter((state) => nextState(state, event) !== undefined);
	const targets = Map.groupBy(sources, (state) => {
		const [placed, unplaced] = [nextState(state, event, true), nextState(state, event, false)];
		if (placed === unplaced) return `'${placed}'`;
		return `case when place is null then '${unplaced}' else '${placed}' end`;
	});
	const cases = [...targets].map(([target, states]) => `when ${oneOf(states)} then ${target}`);
	const to = targets.size === 1 ? [...targets.keys()].join() : `case ${cases.join(' ')} end`;
	return { from: sqlOf([oneOf(sources)], []), to: sqlOf([to], []) };
}

function oneOf(states: readonly JobState[]): string {
	const literals = states.map((state) => `'${state}'`).join(', ');
	return states.length === 1 ? `state = ${literals}` : `state in (${literals})`;
}

function inStates(isMeant: (state: JobState) => boolean): Sql {
	return sqlOf([oneOf(jobStates.filter(isMeant))], []);
}

export const fallDue: Transition = transitionOf('fallDue');
export const claim: Transition = transitionOf('claim');
export const check: Transition = transitionOf('check');
export const release: Transition = transitionOf('release');
export const holdUp: Transition = transitionOf('holdUp');
export const admit: Transition = transitionOf('admit');
export const retry: Transition = transitionOf('retry');
export const replan: Transition = transitionOf('replan');
export const inherit: Transition = transitionOf('inherit');
export const cancel: Transition = transitionOf('cancel');

// Each of these four has a partial index.
export const isTimed: Sql = fallDue.from;
export const isDue: Sql = claim.from;
export const isAwaiting: Sql = check.from;
export const isRejected: Sql = transitionOf('expire').from;

export const isDelayed: Sql = inStates((state) => state === 'delayed');

/** Whether only an operator can give a job another attempt. */
export const hasFailed: Sql = inStates((state) => state === 'failed' || state === 'rejected');

// Each of these three has a partial index too.

export const isFailing: Sql = sql`(failed_attempts > 0 or ${hasFailed})`;

/** Whether a start may bring the time of a job forward. */
export const mayBeEarlier: Sql = sql`not (${isDelayed} or ${hasFailed}) and due_ms > 0 and (failed_attempts > 0 or ordering_key is not null)`;

/** Whether a job will be claimed without an operator, and is no declared schedule. */
export const isQueued: Sql = sql`worker is null and not (${hasFailed}) and substr(id, 1, 6) <> 'every/'`;

export const holdsKey: Sql = inStates((state) => holds(state, 'key'));
export const holdsOnlyKey: Sql = inStates((state) => holds(state, 'key') && !holds(state, 'slot'));

/** A job has `started_ms` while it holds a slot. The indexes of slots have this condition, and are ordered by that time. */
export const holdsSlot: Sql = sql`started_ms is not null`;

/** The state of a job as lists and metrics sum it up, a key of `JobCounts`. */
export function shownState(now: Sql): Sql {
	return sql`
		case when ${hasFailed} then 'failed' when failed_attempts > 0 then 'retrying'
			when due_ms <= ${now} then 'due' else 'delayed' end`;
}
