import type { FailedWork } from '../../../admin/failed-work.ts';
import type { StoreFilter } from '../../../admin/failed-work-store.ts';
import {
	type Conditions,
	conditionOf,
	contains,
	isCommand,
	startsWith,
	whether,
} from '../../../admin/filter-conditions.ts';
import type { Listing, Pager } from '../../../admin/page.ts';
import { tenantOf } from '../../../context/origin.ts';
import { tenantOfId } from '../../../context/tenant-ids.ts';
import type { Sql } from '../../../database/statements/sql.ts';
import { list, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { commandOfRow } from '../../../service/stored-commands.ts';
import { isEncrypted } from '../../../work/result-cipher.ts';
import type {
	SagaAction,
	SagaDetails,
	SagaFilter,
	SagaJournal,
	SagaSummary,
} from '../admin/admin-contract.ts';
import type { Rejection } from '../model/saga.ts';
import { allows } from './interventions.ts';
import { toEntry, toSaga, withJournals } from './rows.ts';
import { isFailing, isOpen, isUnfinishedById, shownState } from './states.ts';

/** Conditions that follow from a shown state, and let an index skip the sagas that have ended. */
const indexedConditions: Readonly<Record<string, Sql>> = {
	failed: isFailing,
	retrying: isFailing,
	running: sql`state = 'running'`,
	waiting: sql`state in ('running', 'waiting')`,
	compensating: sql`state = 'compensating'`,
	expected: sql`state = 'expected'`,
};

const conditionsOf = (filter: SagaFilter): Conditions<SagaFilter> => ({
	id: (id) => sql`id = ${id}`,
	idPrefix: (prefix) => startsWith(sql`id`, prefix),
	command: isCommand,
	state: (state) => sql`${shownState} = ${state} and ${indexedConditions[state] ?? sql`1 = 1`}`,
	error: (text) => sql`${contains(sql`error`, text, filter)}
		or ${startsWith(sql`outcome`, `{"code":${JSON.stringify(text)}`)}`,
	ignoreCase: () => sql`1 = 1`,
	sinceMs: (ms) => sql`began_at_ms >= ${ms}`,
	untilMs: (ms) => sql`began_at_ms < ${ms}`,
	open: whether(isOpen),
	failing: whether(isFailing),
});

/** The query for the sagas that a bulk action would change. */
export function selectAllowing(action: SagaAction, filter: SagaFilter): Sql {
	return sql`
		select id, began_at_ms as created_at_ms from flotilla_sagas
		where ${allows[action]} and ${conditionOf(filter, conditionsOf(filter))}`;
}

const stepRejection = sql`case when ${shownState} = 'rejected' then (
	select steps.value from flotilla_saga_steps as steps where steps.saga = flotilla_sagas.id and steps.state = 'rejected'
	order by steps.number desc limit 1) end as step_rejection`;

const columns = sql`id, operation, version, state, ${shownState} as shown, outcome, failed_attempts, error,
	worker, wake_at_ms, began_at_ms, changed_at_ms, context`;

export function listSagas(
	session: SqlSession,
	filter: SagaFilter,
	page: Pager,
): Promise<Listing<SagaSummary>> {
	// SQLite does not search an index of an expression for the pair of a cursor.
	const [newest] = page.after ?? [];
	const from = sql`
		select ${columns}, ${stepRejection}, -began_at_ms as newest from flotilla_sagas
		where ${conditionOf(filter, conditionsOf(filter))} ${typeof newest === 'number' ? sql`and -began_at_ms >= ${newest}` : sql``}`;
	return page.select(session, { from, orderBy: ['newest', 'id'] }, described);
}

export async function listJournals(
	session: SqlSession,
	page: Pager,
): Promise<Listing<SagaJournal>> {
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

export function listFailed(
	session: SqlSession,
	{ state, ids }: StoreFilter,
	page: Pager,
): Promise<Listing<FailedWork>> {
	const hasFailed = whether(sql`${shownState} = 'failed'`);
	const from = sql`
		select ${columns} from flotilla_sagas
		where ${isFailing} and ${ids === undefined ? isUnfinishedById : sql`id in (${list(ids)})`}
			${state === undefined ? sql`` : sql`and ${hasFailed(state === 'failed')}`}`;
	return page.select(session, { from, orderBy: ['id'] }, (row) => ({
		kind: 'saga',
		id: String(row.id),
		name: commandOfRow(row),
		state: row.shown === 'failed' ? 'failed' : 'retrying',
		attempts: Number(row.failed_attempts),
		error: String(row.error),
		nextAttemptAtMs: row.shown === 'failed' ? undefined : Number(row.wake_at_ms) || undefined,
	}));
}

export async function findSaga(session: SqlSession, id: string): Promise<SagaDetails | undefined> {
	const { rows } = await session.query(sql`
		select ${columns}, ${stepRejection}, input from flotilla_sagas where id = ${id}`);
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
		stepError: (shownResult(String(row.step_rejection ?? '')) as { code?: string } | undefined)
			?.code,
		isOpen: row.state !== 'ended',
		wakeAtMs: wakeTimeOf(row),
		attempts: Number(row.failed_attempts),
		error: String(row.error),
		beganAtMs: Number(row.began_at_ms),
		changedAtMs: Number(row.changed_at_ms),
	};
}

/** The column also counts the retention of sagas that have ended or are expected. */
function wakeTimeOf({ state, worker, wake_at_ms }: SqlRow): number | undefined {
	const resumes = worker === '' && ['running', 'waiting', 'compensating'].includes(String(state));
	const atMs = Number(wake_at_ms);
	return resumes && atMs < Number.MAX_SAFE_INTEGER ? atMs : undefined;
}

function reasonOf(outcome: string): string | undefined {
	if (!outcome.startsWith('{')) return undefined;
	const rejection = JSON.parse(outcome) as Rejection;
	return 'code' in rejection ? rejection.code : rejection.reason;
}
