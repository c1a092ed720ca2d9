import { type Administration, administerServices } from '../../../admin/administer.ts';
import {
	type AdministeredQueue,
	changeQueue,
	readQueue,
} from '../../../admin/administered-queue.ts';
import { applyToRows, type BulkTable, selectRows } from '../../../admin/bulk-table.ts';
import type { FailedWork } from '../../../admin/failed-work.ts';
import {
	type FailedWorkStores,
	failedWorkStores,
	type StoreFilter,
	stillFailed,
} from '../../../admin/failed-work-store.ts';
import {
	type Conditions,
	conditionOf,
	contains,
	isCommand,
	startsWith,
	whether,
} from '../../../admin/filter-conditions.ts';
import type { Listing, Pager } from '../../../admin/page.ts';
import type { ById } from '../../../admin/schemas.ts';
import { tenantOf } from '../../../context/origin.ts';
import { tenantOfId } from '../../../context/tenant-ids.ts';
import { list, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { commandOfRow } from '../../../service/stored-commands.ts';
import { isEncrypted } from '../../../work/result-cipher.ts';
import type { Rejection } from '../model/saga.ts';
import { allows, compensateSagas, retrySagas, skipCompensation } from '../store/interventions.ts';
import { toEntry, toSaga, withJournals } from '../store/rows.ts';
import {
	isFailing,
	isOpen,
	isUnfinished,
	isUnfinishedById,
	shownState,
} from '../store/shown-state.ts';
import {
	type SagaAction,
	type SagaDetails,
	type SagaFilter,
	type SagaJournal,
	type SagaSummary,
	SagasAdmin,
} from './admin-contract.ts';

/** The sagas of one service. */
export interface AdministeredSagas extends AdministeredQueue {
	/** Terminates sagas, and responds to their callers. */
	readonly terminate: (
		session: SqlSession,
		ids: readonly string[],
		reason: string,
	) => Promise<readonly string[]>;
}

/** Implements `SagasAdmin`. @param queues By name of the service. */
export function administerSagas(queues: ReadonlyMap<string, AdministeredSagas>): Administration {
	return administerServices(SagasAdmin, queues, (queue) => ({
		queries: {
			list: (filter, page) => readQueue(queue, (session) => listSagas(session, filter, page)),
			show: ({ id }) => readQueue(queue, (session) => findSaga(session, id)),
			journals: (_, page) => readQueue(queue, (session) => listJournals(session, page)),
			select: (request, page) => selectRows(queue, tableOf(queue), { request, page }),
		},
		commands: {
			retry: (saga) => changeOne(queue, 'retry', saga),
			compensate: (saga) => changeOne(queue, 'compensate', saga),
			terminate: (saga) => changeOne(queue, 'terminate', saga),
			skip: ({ id }) =>
				changeQueue(queue, async (session) =>
					(await skipCompensation(session, id)) ? findSaga(session, id) : undefined,
				),
			apply: (batch) => applyToRows(queue, tableOf(queue), batch),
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
				`A saga cannot be discarded, because its steps may have taken effect. Run \`flotilla sagas compensate ${id}\`, or \`terminate\` to leave them in effect.`,
			);
		},
	}));
}

const conditions: Conditions<SagaFilter> = {
	id: (id) => sql`id = ${id}`,
	idPrefix: (prefix) => startsWith(sql`id`, prefix),
	command: isCommand,
	state: (state) => sql`${shownState} = ${state}`,
	error: (text) => sql`${contains(sql`error`, text)}
		or ${startsWith(sql`outcome`, `{"code":${JSON.stringify(text)}`)}`,
	sinceMs: (ms) => sql`began_at_ms >= ${ms}`,
	untilMs: (ms) => sql`began_at_ms < ${ms}`,
	open: whether(isOpen),
	failing: whether(isFailing),
};

const byOperator = 'an operator has decided so.';

const tableOf = ({ terminate }: AdministeredSagas): BulkTable<SagaAction, SagaFilter> => ({
	matching: ({ action, filter }) => sql`
		select id, began_at_ms as created_at_ms from flotilla_sagas
		where ${allows[action]} and ${conditionOf(filter, conditions)}`,
	actions: {
		retry: retrySagas,
		compensate: (session, ids, now) => compensateSagas(session, ids, byOperator, now),
		terminate: (session, ids) => terminate(session, ids, byOperator),
	},
});

/** @returns The saga after the change; nothing if it does not exist, or does not allow the action. */
function changeOne(
	queue: AdministeredSagas,
	action: SagaAction,
	{ id }: ById,
): Promise<SagaDetails | undefined> {
	return changeQueue(queue, async (session, now) => {
		const changed = await tableOf(queue).actions[action](session, [id], now);
		return changed.length === 0 ? undefined : findSaga(session, id);
	});
}

const columns = sql`id, operation, version, state, ${shownState} as shown, outcome, attempts, error,
	owner, wake_at_ms, began_at_ms, changed_at_ms, context`;

/** Each page reads the table. An index by time would spare operators that, at the cost of every saga. */
function listSagas(
	session: SqlSession,
	filter: SagaFilter,
	page: Pager,
): Promise<Listing<SagaSummary>> {
	const from = sql`
		select ${columns}, -began_at_ms as newest from flotilla_sagas
		where ${conditionOf(filter, conditions)}`;
	return page.select(session, { from, orderBy: ['newest', 'id'] }, described);
}

async function listJournals(session: SqlSession, page: Pager): Promise<Listing<SagaJournal>> {
	const from = sql`select * from flotilla_sagas where ${isUnfinishedById}`;
	const { entries } = await page.select(session, { from, orderBy: ['id'] }, (row) => toSaga(row));
	const sagas = await withJournals(
		session,
		entries.map(({ item }) => item),
	);
	const journals = sagas.map((stored) => ({
		id: stored.saga.id,
		command: stored.saga.operation,
		journal: JSON.stringify(stored),
	}));
	return page.of(journals, ({ id }) => [id]);
}

function listFailed(
	session: SqlSession,
	{ state, ids }: StoreFilter,
	page: Pager,
): Promise<Listing<FailedWork>> {
	const hasFailed = whether(sql`${shownState} = 'failed'`);
	const from = sql`
		select ${columns} from flotilla_sagas
		where ${isFailing} and ${ids === undefined ? isUnfinished : sql`id in (${list(ids)})`}
			${state === undefined ? sql`` : sql`and ${hasFailed(state === 'failed')}`}`;
	return page.select(session, { from, orderBy: ['id'] }, (row) => ({
		kind: 'saga',
		id: String(row.id),
		name: commandOfRow(row),
		state: row.shown === 'failed' ? 'failed' : 'retrying',
		attempts: Number(row.attempts),
		error: String(row.error),
		nextAttemptAtMs: row.shown === 'failed' ? undefined : Number(row.wake_at_ms) || undefined,
	}));
}

async function findSaga(session: SqlSession, id: string): Promise<SagaDetails | undefined> {
	const { rows } = await session.query(sql`
		select ${columns}, input from flotilla_sagas where id = ${id}`);
	const steps = await session.query(sql`
		select * from flotilla_saga_steps where saga = ${id} order by number, step`);
	const [row] = rows;
	// A saga that is only expected has no context.
	const { principal, traceparent = '' } = JSON.parse(String(row?.context || '{}'));
	return (
		row && {
			...described(row),
			input: row.input === '' ? undefined : JSON.parse(String(row.input)),
			principal,
			traceId: traceparent.split('-')[1] ?? '',
			steps: steps.rows.map((step) => {
				const { step: name, state, value } = toEntry(step);
				return {
					name,
					state,
					atMs: Number(step.at_ms),
					result: shownResult(value),
				};
			}),
		}
	);
}

function shownResult(stored: string): unknown {
	if (isEncrypted(stored)) return '(encrypted)';
	return stored === '' ? undefined : JSON.parse(stored);
}

function described(row: SqlRow): SagaSummary {
	return {
		id: String(row.id),
		tenant: tenantOf(String(row.context)) ?? tenantOfId(String(row.id)),
		command: commandOfRow(row),
		state: row.shown as SagaSummary['state'],
		reason: reasonOf(String(row.outcome)),
		isOpen: row.state !== 'ended',
		wakeAtMs: wakeTimeOf(row),
		attempts: Number(row.attempts),
		error: String(row.error),
		beganAtMs: Number(row.began_at_ms),
		changedAtMs: Number(row.changed_at_ms),
	};
}

/** The column also counts the retention of sagas that have ended or are expected. */
function wakeTimeOf({ state, owner, wake_at_ms }: SqlRow): number | undefined {
	const resumes = owner === '' && ['running', 'sleeping', 'undoing'].includes(String(state));
	const atMs = Number(wake_at_ms);
	return resumes && atMs < Number.MAX_SAFE_INTEGER ? atMs : undefined;
}

function reasonOf(outcome: string): string | undefined {
	if (!outcome.startsWith('{')) return undefined;
	const rejection = JSON.parse(outcome) as Rejection;
	return 'code' in rejection ? rejection.code : rejection.reason;
}
