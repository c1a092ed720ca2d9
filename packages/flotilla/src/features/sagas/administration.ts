import { type Administration, administerServices } from '../../admin/administer.ts';
import { type AdministeredQueue, changeQueue, readQueue } from '../../admin/administered-queue.ts';
import {
	type FailedWorkStores,
	failedWorkStores,
	stillFailed,
} from '../../admin/failed-work-store.ts';
import type { Listing, Pager } from '../../admin/page.ts';
import type { WorkFilter } from '../../admin/work-contract.ts';
import { list, type Sql, sql } from '../../database/sql.ts';
import type { SqlRow, SqlSession } from '../../host/database.ts';
import type { FailedWork } from '../../work/failed-work.ts';
import {
	type SagaDetails,
	type SagaFilter,
	type SagaSummary,
	SagasAdmin,
} from './admin-contract.ts';
import { compensateSagas } from './interventions.ts';
import type { Rejection } from './saga.ts';
import { toEntry } from './saga-store.ts';
import { completedOutcome, sagaStateOf } from './stored-names.ts';

/** Implements `SagasAdmin`. @param queues By name of the service. */
export function administerSagas(queues: ReadonlyMap<string, AdministeredQueue>): Administration {
	return administerServices(SagasAdmin, queues, (queue) => ({
		queries: {
			list: (filter, page) => readQueue(queue, (session) => listSagas(session, filter, page)),
			show: ({ id }) => readQueue(queue, (session) => findSaga(session, id)),
		},
		commands: {
			retry: ({ id }) =>
				changeQueue(queue, async (session) =>
					(await retrySagas(session, [id])) ? findSaga(session, id) : undefined,
				),
			compensate: ({ id }) => changeQueue(queue, (session) => compensateNow(session, id)),
		},
	}));
}

/** The failed sagas for `flotilla work`. @param queues By name of the service. */
export function failedSagas(queues: ReadonlyMap<string, AdministeredQueue>): FailedWorkStores {
	return failedWorkStores('saga', queues, (queue) => ({
		list: (filter, page) => readQueue(queue, (session) => listFailed(session, filter, page)),
		payload: async (id) => (await readQueue(queue, (session) => findSaga(session, id)))?.input,
		retry: async (ids) => {
			await changeQueue(queue, (session) => retrySagas(session, ids));
			return [];
		},
		discard: async (id) => {
			throw stillFailed(
				`A saga cannot be discarded, because its steps may have taken effect. Run \`flotilla sagas compensate ${id}\`.`,
			);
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

function listFailed(
	session: SqlSession,
	{ state, id }: WorkFilter,
	page: Pager,
): Promise<Listing<FailedWork>> {
	const shown = sql`case when state = 'blocked' then 'failed' else 'retrying' end`;
	const from = sql`
		select id, operation, attempts, error, wake_at_ms, ${shown} as shown from flotilla_sagas
		where state in ('running', 'undoing', 'blocked') and ${isFailing}
			${id === undefined ? sql`` : sql`and id = ${id}`}
			${state === undefined ? sql`` : sql`and ${shown} = ${state}`}`;
	return page.select(session, { from, orderBy: ['id'] }, (row) => ({
		kind: 'saga',
		id: String(row.id),
		name: String(row.operation),
		state: row.shown as FailedWork['state'],
		attempts: Number(row.attempts),
		error: String(row.error),
		nextAttemptAtMs: row.shown === 'failed' ? undefined : Number(row.wake_at_ms) || undefined,
	}));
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
					state,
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

/** The state, and for an ended saga its end: `completed`, `compensated`, or the code of a declared error. */
function stateOf({ state, outcome, owner, attempts }: SqlRow): string {
	if (state === 'running' && Number(attempts) > 0) return 'retrying';
	if (state === 'sleeping' || (state === 'running' && owner === '')) return 'waiting';
	if (state !== 'ended') return sagaStateOf(state);
	if (outcome === completedOutcome) return 'completed';
	const rejection = JSON.parse(String(outcome)) as Rejection;
	return 'code' in rejection ? rejection.code : 'compensated';
}

/**
 * Makes failed and retrying sagas due now. One attempt remains, which does not count against a step, so that the next one
 * goes through the attempt log.
 *
 * @returns Whether it has changed any.
 */
async function retrySagas(session: SqlSession, ids: readonly string[]): Promise<boolean> {
	const { changes } = await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, attempts = 1, bugs = 0,
			state = case when outcome = '' then 'running' else 'undoing' end
		where id in (${list(ids)}) and (state = 'blocked' or owner = '' and attempts > 0)`);
	return changes > 0;
}

/** Compensates a saga that has not ended, whatever it does now: its owner can write no more. */
async function compensateNow(session: SqlSession, id: string): Promise<SagaDetails | undefined> {
	const changed = await compensateSagas(session, [id], 'an operator has decided so.');
	return changed.length === 0 ? undefined : findSaga(session, id);
}
