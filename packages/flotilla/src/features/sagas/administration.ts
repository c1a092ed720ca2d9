import { sql } from '../../database/sql.ts';
import type { SqlRow, SqlSession } from '../../host/database.ts';
import { type AdministeredService, administration } from '../../service/administration.ts';
import type { OperationsHandler } from '../../service/feature.ts';
import { sagaLimits } from './limits.ts';
import type { Refusal } from './saga.ts';
import { toEntry } from './saga-store.ts';
import { sagaStateOf, stepStateOf } from './stored-names.ts';

/** The requests of operators about the sagas of this process, as `flotilla sagas` sends them. */
export function sagaOperations(
	all: () => readonly AdministeredService[],
): Readonly<Record<string, OperationsHandler>> {
	const { read, change } = administration(all);
	return {
		'GET /sagas': read(listSagas),
		'GET /sagas/one': read(findSaga),
		'POST /sagas/retry': change(retrySaga),
		'POST /sagas/compensate': change(compensateNow),
	};
}

/** The sagas that need a decision first, then those that fail, then the others, the newest first. */
async function listSagas(session: SqlSession): Promise<readonly object[]> {
	const { rows } = await session.query(sql`
		select * from flotilla_sagas
		order by case when state = 'blocked' then 0 when state = 'ended' then 2 else 1 end,
			case when attempts > 0 then 0 else 1 end, began_at_ms desc, id
		limit ${sagaLimits.listed}`);
	return rows.map(described);
}

async function findSaga(session: SqlSession, id: string): Promise<readonly object[]> {
	const { rows } = await session.query(sql`select * from flotilla_sagas where id = ${id}`);
	const steps = await session.query(sql`
		select * from flotilla_saga_steps where saga = ${id} order by number, step`);
	return rows.map((row) => ({
		...described(row),
		input: row.input === '' ? undefined : JSON.parse(String(row.input)),
		principal: JSON.parse(String(row.context)).principal,
		traceId: JSON.parse(String(row.context)).traceparent.split('-')[1],
		steps: steps.rows.map((step) => {
			const { step: name, state, value } = toEntry(step);
			return {
				name,
				state: stepStateOf(state),
				atMs: Number(step.at_ms),
				result: value === '' ? undefined : JSON.parse(value),
			};
		}),
	}));
}

function described(row: SqlRow): object {
	return {
		id: String(row.id),
		command: String(row.operation),
		state: stateOf(row),
		isOpen: row.state !== 'ended',
		wakeAtMs: Number(row.wake_at_ms) || undefined,
		attempts: Number(row.attempts),
		error: String(row.error),
		beganAtMs: Number(row.began_at_ms),
		changedAtMs: Number(row.changed_at_ms),
	};
}

/** The state, and for an ended saga its end: `answered`, or the code of a declared error. */
function stateOf({ state, outcome, owner, attempts }: SqlRow): string {
	if (state === 'running' && owner === '' && Number(attempts) === 0) return 'waiting';
	if (state !== 'ended') return sagaStateOf(state);
	if (outcome === 'answered') return 'answered';
	const refusal = JSON.parse(String(outcome)) as Refusal;
	return 'code' in refusal ? refusal.code : 'compensated';
}

/** Lets a blocked or failing saga go on now. One that waits for its time or a signal goes on waiting. */
async function retrySaga(session: SqlSession, id: string): Promise<readonly object[]> {
	const { changes } = await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, attempts = 0, bugs = 0,
			state = case when outcome = '' then 'running' else 'undoing' end
		where id = ${id} and (state = 'blocked' or owner = '' and attempts > 0)`);
	return changes === 0 ? [] : findSaga(session, id);
}

/** Compensates a saga that has not ended, whatever it does now: its owner can write no more. */
async function compensateNow(session: SqlSession, id: string): Promise<readonly object[]> {
	const refusal: Refusal = { reason: 'an operator has decided so.' };
	const { changes } = await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, attempts = 0, bugs = 0, owner = '', epoch = epoch + 1,
			state = 'undoing', outcome = case when outcome = '' then ${JSON.stringify(refusal)} else outcome end
		where id = ${id} and state in ('running', 'blocked')`);
	return changes === 0 ? [] : findSaga(session, id);
}
