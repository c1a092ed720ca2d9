import { batched, rowSource } from '../../database/batched-rows.ts';
import { serverNow } from '../../database/shared-clock.ts';
import { list, type Sql, sql } from '../../database/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BatchKind, SqlRow, SqlSession } from '../../host/database.ts';
import type { Changes, Entry } from './journal.ts';
import { sagaLimits } from './limits.ts';
import type { Progress, Rejection } from './saga.ts';
import { type SagaState, sagaStateOf, stepStateOf, storedState } from './stored-names.ts';

/** Runs statements of a transaction that return no rows. */
export interface StatementWriter {
	query(statement: Sql): Promise<{ readonly changes: number }>;
}

/** A saga as its command began it. */
export interface BegunSaga {
	/** The `commandId` of the command. */
	readonly id: string;
	/** The address of the command. */
	readonly operation: string;
	/** The input as JSON; empty for none. */
	readonly input: string;
	/** The schema version of the input, from 1. */
	readonly schemaVersion: number;
	/** The trace and the principal of the command, as JSON. */
	readonly context: string;
	/** The number of calls above the command. */
	readonly depth: number;
	readonly idempotencyKey: string;
}

/** A saga that this instance owns, as long as nobody has a later epoch. */
export interface OwnedSaga extends BegunSaga, Progress {
	readonly owner: string;
	readonly epoch: number;
	/** Whether an earlier attempt failed or never ended. */
	readonly isRetry: boolean;
}

/** How the changed row of a saga continues. */
export interface NextState {
	readonly state: SagaState;
	/** The rejection or the result, as JSON. */
	readonly outcome?: string;
	/** Whether the instance keeps the saga. */
	readonly isOwned?: boolean;
	/** The delay until the saga resumes. */
	readonly delayMs?: number;
	/** The time when the saga resumes, instead of a delay. */
	readonly untilMs?: number;
	/** The number of signals that had come before the delay. A later one ends it at once. */
	readonly signalled?: number;
	readonly attempts?: number;
	readonly counted?: number;
	readonly error?: string;
}

/** Inserts a saga, unless its command has begun it before. */
export async function insertSaga(
	session: StatementWriter,
	saga: BegunSaga,
	{ owner, now }: { readonly owner: string; readonly now: Sql },
): Promise<void> {
	const { id, operation, input, context, depth, idempotencyKey } = saga;
	const insert = sql`
		insert into flotilla_sagas (id, operation, input, context, depth, idempotency_key, state, outcome,
			owner, epoch, wake_at_ms, attempts, bugs, error, began_at_ms, changed_at_ms, schema_version)
		values (${id}, ${operation}, ${input}, ${context}, ${depth}, ${idempotencyKey}, 'running', '',
			${owner}, 1, 0, 0, 0, '', ${now}, ${now}, ${saga.schemaVersion})
		on conflict (id) do nothing`;
	const { changes } = await session.query(insert);
	if (changes > 0) return;
	// The record of an earlier saga has expired before the saga was deleted.
	const ended = sql`(select id from flotilla_sagas where id = ${id} and state = 'ended')`;
	await session.query(sql`delete from flotilla_saga_steps where saga in ${ended}`);
	await session.query(sql`delete from flotilla_saga_signals where saga in ${ended}`);
	await session.query(sql`delete from flotilla_sagas where id in ${ended}`);
	await session.query(insert);
}

/** A saga that must be resumed. */
export interface IdleSaga {
	readonly id: string;
	readonly epoch: number;
	readonly depth: number;
	/** Whether it still has an owner, whose attempt never ended. */
	readonly isOrphan: boolean;
}

/** Takes sagas that nobody owns any more, and reads them. Leaves out those for which somebody else was faster. */
export async function takeSagas(
	session: SqlSession,
	idle: readonly IdleSaga[],
	owner: string,
): Promise<readonly { readonly saga: OwnedSaga; readonly entries: readonly Entry[] }[]> {
	const each = idle.map(({ id, epoch }) => sql`id = ${id} and epoch = ${epoch}`);
	const { rows } = await session.query(sql`
		update flotilla_sagas set owner = ${owner}, epoch = epoch + 1, wake_at_ms = 0
		where state in ('running', 'undoing') and (${each.reduce((left, right) => sql`${left} or ${right}`)})
		returning *`);
	const orphans = new Set(idle.filter(({ isOrphan }) => isOrphan).map(({ id }) => id));
	const sagas = rows.map((row) => toSaga(row, orphans.has(String(row.id))));
	const ids = list(['', ...sagas.map(({ id }) => id)]);
	const steps = await session.query(sql`select * from flotilla_saga_steps where saga in (${ids})`);
	const bySaga = Map.groupBy(steps.rows, ({ saga }) => saga);
	return sagas.map((saga) => ({ saga, entries: (bySaga.get(saga.id) ?? []).map(toEntry) }));
}

/**
 * Changes a saga and its journal, if it still belongs to this owner and epoch. The statement also locks the saga,
 * so that nothing comes between.
 */
export async function writeSaga(
	session: StatementWriter,
	{ id, epoch, owner }: Pick<OwnedSaga, 'id' | 'epoch' | 'owner'>,
	changes: Changes & { readonly next?: NextState | undefined; readonly now: Sql },
): Promise<void> {
	const { entries, taken, next, now } = changes;
	const change = next === undefined ? sql`` : sql`, ${nextColumns(next, now)}`;
	const written = await session.query(sql`
		update flotilla_sagas set changed_at_ms = ${now} ${change}
		where id = ${id} and owner = ${owner} and epoch = ${epoch}`);
	if (written.changes === 0) {
		const message = `Another instance has taken over the saga ${id}.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
	}
	if (taken.length > 0) {
		await session.query(sql`
			delete from flotilla_saga_signals where saga = ${id} and number in (${list(taken)})`);
	}
	if (entries.length === 0) return;
	const rows = entries.map(({ step, state, value, isCompensable, number }) => ({
		saga: id,
		step,
		state: storedState(state),
		result: value,
		is_undoable: isCompensable ? 1 : 0,
		number,
	}));
	const values = rows.map(
		(row) =>
			sql`(${id}, ${row.step}, ${row.state}, ${row.result}, ${row.is_undoable}, ${row.number}, ${now})`,
	);
	const statement = sql`${intoJournal} values ${values.reduce((left, row) => sql`${left}, ${row}`)} ${replacingEntry}`;
	await session.query(batched(statement, { kind: journalEntries, rows }));
}

const intoJournal = sql`insert into flotilla_saga_steps (saga, step, state, value, is_undoable, number, at_ms)`;

const replacingEntry = sql`
	on conflict (saga, step) do update set state = excluded.state, value = excluded.value,
		is_undoable = excluded.is_undoable, number = excluded.number, at_ms = excluded.at_ms`;

interface EntryRow {
	readonly saga: string;
	readonly step: string;
	readonly state: string;
	readonly result: string;
	readonly is_undoable: number;
	readonly number: number;
}

const entryRows = rowSource<EntryRow>({
	saga: 'text',
	step: 'text',
	state: 'text',
	result: 'text',
	is_undoable: 'bigint',
	number: 'bigint',
});

const journalEntries: BatchKind<EntryRow> = {
	tables: /flotilla_saga_steps/,
	// Without `where`, SQLite would take `on` for a join condition.
	insert: (rows, dialect) => sql`
		${intoJournal}
		select saga, step, state, result, is_undoable, number, ${serverNow(dialect)}
		from ${entryRows(rows, dialect)} where true ${replacingEntry}`,
};

function nextColumns(next: NextState, now: Sql): Sql {
	const { state, outcome, isOwned = false, delayMs = 0, untilMs, signalled } = next;
	const { attempts = 0, counted = 0, error = '' } = next;
	const wakeAt =
		untilMs === undefined
			? sql`${now} + ${delayMs}`
			: sql`case when signals > ${signalled ?? 0} then 0 else cast(${untilMs} as bigint) end`;
	return sql`state = ${storedState(state)}, wake_at_ms = ${wakeAt},
		attempts = ${attempts}, bugs = ${counted}, error = ${error}
		${outcome === undefined ? sql`` : sql`, outcome = ${outcome}`}
		${isOwned ? sql`` : sql`, owner = ''`}`;
}

export interface IdleSagas {
	readonly found: readonly IdleSaga[];
	readonly nowMs: number;
	/** The milliseconds until the next one is due; `Infinity` when there is none. */
	readonly nextMs: number;
}

/**
 * Finds sagas that are due and have no other living owner. Those that this instance owns may run here, or not: the
 * response to the COMMIT that made it the owner may have been lost. Those of commands that this version does not have
 * are left to others.
 */
export async function findIdleSagas(
	session: SqlSession,
	by: {
		readonly now: Sql;
		/** The other living instances. */
		readonly others: readonly string[];
		/** The addresses of the commands that this version has. */
		readonly commands: readonly string[];
		readonly fullDepths: readonly number[];
		readonly limit: number;
	},
): Promise<IdleSagas> {
	const { now, others, commands, fullDepths, limit } = by;
	const { rows } = await session.query(sql`
		select id, epoch, depth, owner from flotilla_sagas
		where state in ('running', 'undoing') and wake_at_ms <= ${now}
			and operation in (${list(['', ...commands])}) and depth not in (${list([-1, ...fullDepths])})
			and owner not in (${list([' ', ...others])})
		order by wake_at_ms, began_at_ms limit ${limit}`);
	const next = await session.query(sql`
		select ${now} as now, min(wake_at_ms) as next from flotilla_sagas
		where state in ('running', 'undoing') and wake_at_ms > ${now}`);
	const nowMs = Number(next.rows[0]?.now);
	const nextMs = next.rows[0]?.next ?? Infinity;
	return {
		found: rows.map(({ id, epoch, depth, owner }) => {
			return { id: String(id), epoch: Number(epoch), depth: Number(depth), isOrphan: owner !== '' };
		}),
		nowMs,
		nextMs: Number(nextMs) - nowMs,
	};
}

/** Lets the sagas of a stopping instance resume elsewhere at once. */
export async function releaseSagas(session: SqlSession, owner: string): Promise<void> {
	await session.query(sql`update flotilla_sagas set owner = '' where owner = ${owner}`);
}

/** Makes the sagas due that wait only because they have failed. */
export async function retryFailedSagas(session: SqlSession): Promise<void> {
	await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0
		where state in ('running', 'undoing') and owner = '' and attempts > 0`);
}

export async function hasSagasInFlight(session: SqlSession): Promise<boolean> {
	const { rows } = await session.query(sql`
		select 1 as found from flotilla_sagas where state in ('running', 'undoing') limit 1`);
	return rows.length > 0;
}

/** Returns those of some sagas that have not ended. */
export async function findLiving(
	session: SqlSession,
	ids: readonly string[],
): Promise<readonly string[]> {
	const { rows } = await session.query(sql`
		select id from flotilla_sagas where id in (${list(['', ...ids])}) and state <> 'ended'`);
	return rows.map(({ id }) => String(id));
}

export interface SagasCounted {
	readonly state: SagaState | 'retrying';
	readonly operation: string;
	readonly sagas: number;
}

/** Counts the sagas that have not ended, by their state and command. */
export async function countSagas(session: SqlSession): Promise<readonly SagasCounted[]> {
	const { rows } = await session.query(sql`
		select case when state = 'running' and attempts > 0 then 'retrying' else state end as shown,
			operation, count(*) as sagas
		from flotilla_sagas
		where state in ('running', 'undoing', 'blocked') group by 1, 2`);
	return rows.map(({ shown, operation, sagas }) => {
		const state = shown === 'retrying' ? shown : sagaStateOf(shown);
		return { state, operation: String(operation), sagas: Number(sagas) };
	});
}

/** Deletes some of the sagas that ended long ago, with their journals. */
export async function deleteEndedSagas(
	session: SqlSession,
	now: Sql,
	retentionMs: number,
): Promise<void> {
	const { rows } = await session.query(sql`
		select id from flotilla_sagas
		where state = 'ended' and wake_at_ms < ${now} - ${retentionMs}
		limit ${sagaLimits.takeoverBatchSize}`);
	if (rows.length === 0) return;
	const ids = list(rows.map(({ id }) => String(id)));
	await session.query(sql`delete from flotilla_saga_steps where saga in (${ids})`);
	await session.query(sql`delete from flotilla_saga_signals where saga in (${ids})`);
	await session.query(sql`delete from flotilla_sagas where id in (${ids})`);
}

function toSaga(row: SqlRow, isOrphan: boolean): OwnedSaga {
	const outcome = String(row.outcome);
	return {
		id: String(row.id),
		operation: String(row.operation),
		input: String(row.input),
		schemaVersion: Number(row.schema_version),
		context: String(row.context),
		depth: Number(row.depth),
		idempotencyKey: String(row.idempotency_key),
		owner: String(row.owner),
		epoch: Number(row.epoch),
		rejection: row.state === 'undoing' ? (JSON.parse(outcome) as Rejection) : undefined,
		attempts: Number(row.attempts),
		counted: Number(row.bugs),
		isRetry: isOrphan || Number(row.attempts) > 0,
	};
}

export function toEntry(row: SqlRow): Entry {
	return {
		step: String(row.step),
		state: stepStateOf(row.state),
		value: String(row.value),
		isCompensable: Number(row.is_undoable) === 1,
		number: Number(row.number),
	};
}
