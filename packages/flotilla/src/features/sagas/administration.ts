import { type Administration, administerServices } from '../../admin/administer.ts';
import { type AdministeredQueue, changeQueue, readQueue } from '../../admin/administered-queue.ts';
import type { Listing, Pager } from '../../admin/page.ts';
import { type Sql, sql } from '../../database/sql.ts';
import type { SqlRow, SqlSession } from '../../host/database.ts';
import {
	type SagaDetails,
	type SagaFilter,
	type SagaSummary,
	SagasAdmin,
} from './admin-contract.ts';
import type { Refusal } from './saga.ts';
import { toEntry } from './saga-store.ts';
import { sagaStateOf, stepStateOf } from './stored-names.ts';

/** Implements `SagasAdmin`. @param queues By name of the service. */
export function administerSagas(queues: ReadonlyMap<string, AdministeredQueue>): Administration {
	return administerServices(SagasAdmin, queues, (queue) => ({
		queries: {
			list: (filter, page) => readQueue(queue, (session) => listSagas(session, filter, page)),
			show: ({ id }) => readQueue(queue, (session) => findSaga(session, id)),
		},
		commands: {
			retry: ({ id }) => changeQueue(queue, (session) => retrySaga(session, id)),
			compensate: ({ id }) => changeQueue(queue, (session) => compensateNow(session, id)),
		},
	}));
}

const isOpen = sql`(state <> 'ended')`;
const isFailing = sql`(state = 'blocked' or state <> 'ended' and attempts > 0)`;

function listSagas(
	session: SqlSession,
	{ open, failing }: SagaFilter,
	page: Pager,
): Promise<Listing<SagaSummary>> {
	const only = (wanted: boolean | undefined, condition: Sql): Sql =>
		wanted === undefined ? sql`` : sql`and ${wanted ? sql`` : sql`not`} ${condition}`;
	const from = sql`
		select *, -began_at_ms as newest from flotilla_sagas
		where 1 = 1 ${only(open, isOpen)} ${only(failing, isFailing)}`;
	return page.select(session, { from, orderBy: ['newest', 'id'] }, described);
}

async function findSaga(session: SqlSession, id: string): Promise<SagaDetails | undefined> {
	const { rows } = await session.query(sql`select * from flotilla_sagas where id = ${id}`);
	const steps = await session.query(sql`
		select * from flotilla_saga_steps where saga = ${id} order by number, step`);
	const [row] = rows;
	return (
		row && {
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
		}
	);
}

function described(row: SqlRow): SagaSummary {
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
async function retrySaga(session: SqlSession, id: string): Promise<SagaDetails | undefined> {
	const { changes } = await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, attempts = 0, bugs = 0,
			state = case when outcome = '' then 'running' else 'undoing' end
		where id = ${id} and (state = 'blocked' or owner = '' and attempts > 0)`);
	return changes === 0 ? undefined : findSaga(session, id);
}

/** Compensates a saga that has not ended, whatever it does now: its owner can write no more. */
async function compensateNow(session: SqlSession, id: string): Promise<SagaDetails | undefined> {
	const refusal: Refusal = { reason: 'an operator has decided so.' };
	const { changes } = await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, attempts = 0, bugs = 0, owner = '', epoch = epoch + 1,
			state = 'undoing', outcome = case when outcome = '' then ${JSON.stringify(refusal)} else outcome end
		where id = ${id} and state in ('running', 'blocked')`);
	return changes === 0 ? undefined : findSaga(session, id);
}
