// The changes that operators, transactions and parents make to sagas. Each takes at most 1_000 ids, and returns those that it has changed.

import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import { terminated } from '../../../errors/recorded-errors.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { Rejection } from '../model/saga.ts';
import { completedOutcome } from '../model/saga.ts';
import type { BegunSaga } from '../model/stored-saga.ts';
import type { Suspension } from '../model/waits.ts';
import { type ResponseParts, respond } from './respond.ts';
import { toSaga } from './rows.ts';
import { isUnfinishedById } from './states.ts';

/** The sagas that each intervention changes. */
export const allows: Readonly<Record<'retry' | 'compensate' | 'terminate', Sql>> = {
	retry: sql`(state = 'failed' or state <> 'ended' and worker = '' and failed_attempts > 0)`,
	compensate: sql`state not in ('ended', 'compensating', 'expected')`,
	terminate: isUnfinishedById,
};

/**
 * Makes failed and retrying sagas due now. One attempt remains, which does not count against a step, so that the next one
 * goes through the attempt log.
 */
export function retrySagas(
	session: SqlSession,
	ids: readonly string[],
): Promise<readonly string[]> {
	const columns = sql`wake_at_ms = 0, failed_attempts = 1, counted_attempts = 0,
		operator_retries = operator_retries + case when state = 'failed' then 1 else 0 end,
		state = case when outcome = '' then 'running' else 'compensating' end`;
	return update(session, ids, { columns, condition: allows.retry });
}

/** Compensates sagas that go forward or have failed, whatever they do now: their owners can write no more. */
export function compensateSagas(
	session: SqlSession,
	ids: readonly string[],
	reason: string,
	now: Sql,
): Promise<readonly string[]> {
	const rejection: Rejection = { reason };
	const columns = sql`state = 'compensating', worker = '', epoch = epoch + 1,
		outcome = case when outcome = '' then ${JSON.stringify(rejection)} else outcome end,
		failed_attempts = 0, counted_attempts = 0, wake_at_ms = 0, changed_at_ms = ${now}`;
	return update(session, ids, { columns, condition: allows.compensate });
}

/**
 * Gives up the step at which the compensation of a saga is stuck, and resumes with the earlier ones. The step stays as it is:
 * one whose outcome is unknown, or else the last completed one. Returns whether the saga was stuck.
 */
export async function skipCompensation(session: SqlSession, id: string): Promise<boolean> {
	const { changes } = await session.query(sql`
		update flotilla_sagas set state = 'compensating', wake_at_ms = 0, failed_attempts = 0, counted_attempts = 0, epoch = epoch + 1
		where id = ${id} and outcome <> '' and ${allows.retry}`);
	if (changes === 0) return false;
	await session.query(sql`
		update flotilla_saga_steps set is_compensable = 0 where saga = ${id} and step = (
			select step from flotilla_saga_steps where saga = ${id} and is_compensable = 1 and state in ('begun', 'done')
			order by state, number desc limit 1)`);
	return true;
}

/** Ends sagas without compensation: their completed steps stay in effect, and their owners can write no more. */
export async function terminateSagas(
	session: SqlSession,
	ids: readonly string[],
	reason: string,
	parts: ResponseParts,
): Promise<readonly string[]> {
	const rejection: Rejection = { reason, isTerminated: true };
	const response = { outcome: terminated, value: reason };
	const { now } = parts;
	const { rows } = await session.query(sql`
		update flotilla_sagas set state = 'ended', worker = '', epoch = epoch + 1,
			outcome = ${JSON.stringify(rejection)}, response = ${JSON.stringify(response)},
			wake_at_ms = ${now}, changed_at_ms = ${now}
		where id in (${list(ids)}) and ${allows.terminate} returning *`);
	for (const row of rows) await respond(session, toSaga(row), response, parts);
	return rows.map(({ id }) => String(id));
}

/**
 * Has the steps of a child saga compensated, also if it has completed. Returns how long its parent must wait for that;
 * `undefined` when nothing is left to compensate.
 */
export async function compensateChild(
	session: SqlSession,
	id: string,
	parent: Pick<BegunSaga, 'id'>,
): Promise<Suspension | undefined> {
	// Read first: a child that ends later then wakes its parent.
	const signals = await session.query(sql`
		select signals from flotilla_sagas where id = ${parent.id}`);
	const rejection: Rejection = { reason: `its parent ${parent.id} was compensated.` };
	await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, failed_attempts = 0, counted_attempts = 0, worker = '', epoch = epoch + 1,
			state = 'compensating', outcome = ${JSON.stringify(rejection)}, response = null
		where id = ${id} and outcome in ('', ${completedOutcome})`);
	const { rows } = await session.query(sql`
		select 1 as found from flotilla_sagas where id = ${id} and state <> 'ended'`);
	if (rows.length === 0) return undefined;
	return { untilMs: Infinity, signalled: Number(signals.rows[0]?.signals) };
}

async function update(
	session: SqlSession,
	ids: readonly string[],
	{ columns, condition }: { readonly columns: Sql; readonly condition: Sql },
): Promise<readonly string[]> {
	const { rows } = await session.query(sql`
		update flotilla_sagas set ${columns} where id in (${list(ids)}) and ${condition} returning id`);
	return rows.map(({ id }) => String(id));
}
