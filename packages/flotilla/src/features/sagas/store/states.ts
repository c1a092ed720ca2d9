// The states of sagas as operators see them, from the columns of `flotilla_sagas`.

import { type Sql, sql } from '../../../database/statements/sql.ts';
import { completedOutcome } from '../model/saga.ts';

/** One of `sagaStates`. A `Rejection` begins with its `code` or its `reason`. */
export const shownState: Sql = sql`case
	when state = 'ended' and outcome = ${completedOutcome} then 'completed'
	when state = 'ended' and outcome like '{"code":%' then 'rejected'
	when state = 'ended' and outcome like '{"reason":%,"isTerminated":true}' then 'terminated'
	when state = 'ended' then 'compensated'
	when state = 'expected' then 'expected'
	when state = 'failed' then 'failed'
	when state = 'compensating' then 'compensating'
	when failed_attempts > 0 then 'retrying'
	when state = 'waiting' or worker = '' then 'waiting'
	else 'running' end`;

/** As `isUnfinished`, for a statement that reads by id. SQLite would prefer the index of states to the primary key. */
export const isUnfinishedById: Sql = sql`state not in ('ended', 'expected')`;

export const isOpen: Sql = sql`(state in ('running', 'waiting', 'compensating', 'failed', 'expected'))`;

/** Whether the last attempt of an open saga has failed. Partial indexes have this condition. */
export const isFailing: Sql = sql`(state = 'failed' or state <> 'ended' and failed_attempts > 0)`;

/** Whether a saga has started and not ended. The list lets the index of states skip the ended ones. */
export const isUnfinished: Sql = sql`state in ('running', 'waiting', 'compensating', 'failed')`;
