import type { VersionRange } from '../../../call/operation-versions.ts';
import { serverNow } from '../../../database/clocks/shared-clock.ts';
import { batched, forKey, rowSource } from '../../../database/rows/batched-rows.ts';
import type { Writer } from '../../../database/session/session.ts';
import { setBased } from '../../../database/statements/set-based.ts';
import { commaSeparated, list, type Sql, sql } from '../../../database/statements/sql.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { BatchKind, SqlRow, SqlSession } from '../../../host/database.ts';
import { commandOfRow } from '../../../service/stored-commands.ts';
import type { Changes, Entry } from '../model/journal.ts';
import type { NextInput, Rejection, SagaState } from '../model/saga.ts';
import type { OwnedSaga, StoredSaga } from '../model/stored-saga.ts';
import type { Suspension } from '../model/waits.ts';

/** Runs the writes of a transaction. A database server need not wait for each of them. */
export type Writes = Pick<Writer, 'run'>;

/** How the changed row of a saga continues. */
export interface NextState {
	readonly state: SagaState;
	/** The rejection as JSON, or `completedOutcome`. */
	readonly outcome?: string;
	/** The response of its command, as JSON. */
	readonly response?: string;
	/** Whether the instance keeps the saga. */
	readonly isOwned?: boolean;
	/** The delay until the saga resumes. */
	readonly delayMs?: number;
	/** The time when the saga resumes, instead of a delay. */
	readonly suspension?: Suspension;
	/** With a suspension: see `Journal.shape`. */
	readonly shape?: number;
	readonly attempts?: number;
	readonly counted?: number;
	readonly error?: string;
}

/**
 * Changes a saga and its journal, if it still belongs to this owner and epoch. The statement also locks the saga,
 * so that nothing comes between.
 */
export async function writeSaga(
	t: Writes,
	{ id, epoch, worker }: Pick<OwnedSaga, 'id' | 'epoch' | 'worker'>,
	changes: Changes & { readonly next?: NextState | undefined; readonly now: Sql },
): Promise<void> {
	const { entries, taken, next, now } = changes;
	const change = next === undefined ? sql`` : sql`, ${nextColumns(next, now)}`;
	const update = sql`
		update flotilla_sagas set changed_at_ms = ${now} ${change}
		where id = ${id} and worker = ${worker} and epoch = ${epoch}`;
	const written = await t.run`${forKey(id, update)}`;
	if (written.changes === 0) throw lostSaga(id);
	if (taken.length > 0) {
		await t.run`delete from flotilla_saga_signals where saga = ${id} and number in (${list(taken)})`;
	}
	if (entries.length > 0) await t.run`${entryUpsert(id, entries, now)}`;
}

/** The error for the former owner of a saga. */
export function lostSaga(id: string): FlotillaError {
	const message = `The saga ${id} was cancelled, or another instance has taken it over.`;
	return new FlotillaError('FLOTILLA_UNAVAILABLE', message, {
		effect: 'unknown',
		details: { isSagaLost: true },
	});
}

export function isLostSaga(error: unknown): boolean {
	return isFlotillaError(error) && error.details.isSagaLost === true;
}

function nextColumns(next: NextState, now: Sql): Sql {
	const { state, outcome, response, isOwned = false, delayMs = 0, suspension, shape } = next;
	const { attempts = 0, counted = 0, error = '' } = next;
	const untilMs = suspension && Math.min(suspension.untilMs, Number.MAX_SAFE_INTEGER);
	const wakeAt =
		suspension === undefined
			? sql`${now} + ${delayMs}`
			: sql`case when signals > ${suspension.signalled} then 0 else cast(${untilMs} as bigint) end`;
	return sql`state = ${state}, wake_at_ms = ${wakeAt},
		failed_attempts = ${attempts}, counted_attempts = ${counted}, error = ${error}
		${outcome === undefined ? sql`` : sql`, outcome = ${outcome}`}
		${response === undefined ? sql`` : sql`, response = ${response}`}
		${shape === undefined ? sql`` : sql`, shape = ${shape}`}
		${isOwned ? sql`` : sql`, worker = ''`}`;
}

/** Gives a saga a new input and an empty journal. Signals of users stay queued. Call it after `writeSaga`. */
export async function renewSaga(
	t: Writes,
	id: string,
	{
		input,
		schemaVersion,
		inputDigest,
		version,
		since,
	}: NextInput & VersionRange & { readonly inputDigest: string },
): Promise<void> {
	await t.run`
		update flotilla_sagas
		set run = run + 1, input = ${input}, schema_version = ${schemaVersion}, input_digest = ${inputDigest},
			version = ${version}, since_version = ${since}, has_versioned_ids = 0
		where id = ${id}`;
	await t.run`${setBased(sql`delete from flotilla_saga_steps where saga = ${id}`)}`;
	await t.run`delete from flotilla_saga_signals where saga = ${id} and name like 'flotilla:%'`;
}

/** Deletes sagas with their journals, signals and streams. @param ids A list or a query. */
export async function deleteSagas(t: Writes, ids: Sql): Promise<void> {
	await t.run`${setBased(sql`delete from flotilla_saga_steps where saga in (${ids})`)}`;
	await t.run`${setBased(sql`delete from flotilla_saga_signals where saga in (${ids})`)}`;
	await t.run`${setBased(sql`delete from flotilla_saga_pieces where saga in (${ids})`)}`;
	await t.run`delete from flotilla_sagas where id in (${ids})`;
}

export function deleteEndedSaga(t: Writes, id: string): Promise<void> {
	return deleteSagas(t, sql`select id from flotilla_sagas where id = ${id} and state = 'ended'`);
}

function entryUpsert(saga: string, entries: readonly Entry[], now: Sql): Sql {
	const rows = entries.map((entry) => rowOf(saga, entry));
	const values = rows.map(
		(row) => sql`(${saga}, ${row.step}, ${row.state}, ${row.result}, ${row.is_compensable},
			${row.number}, ${row.schema_version}, ${row.compensation}, ${row.code_digest}, ${now})`,
	);
	const statement = sql`${intoJournal} values ${commaSeparated(values)} ${replacingEntry}`;
	return batched(statement, { kind: journalEntries, rows });
}

const intoJournal = sql`
	insert into flotilla_saga_steps (saga, step, state, value, is_compensable, number, schema_version, compensation,
		code_digest, at_ms)`;

const replacingEntry = sql`
	on conflict (saga, step) do update set state = excluded.state, value = excluded.value,
		is_compensable = excluded.is_compensable, number = excluded.number, schema_version = excluded.schema_version,
		compensation = excluded.compensation, code_digest = excluded.code_digest, at_ms = excluded.at_ms`;

interface EntryRow {
	readonly saga: string;
	readonly step: string;
	readonly state: string;
	readonly result: string;
	readonly is_compensable: number;
	readonly number: number;
	readonly schema_version: number;
	readonly compensation: string | undefined;
	readonly code_digest: number | undefined;
}

function rowOf(saga: string, entry: Entry): EntryRow {
	return {
		saga,
		step: entry.step,
		state: entry.state,
		result: entry.value,
		is_compensable: entry.isCompensable ? 1 : 0,
		number: entry.number,
		schema_version: entry.schemaVersion ?? 1,
		compensation: entry.compensation && JSON.stringify(entry.compensation),
		code_digest: entry.codeDigest,
	};
}

const entryRows = rowSource<EntryRow>({
	saga: 'text',
	step: 'text',
	state: 'text',
	result: 'text',
	is_compensable: 'bigint',
	number: 'bigint',
	schema_version: 'bigint',
	compensation: 'text',
	code_digest: 'bigint',
});

const journalEntries: BatchKind<EntryRow> = {
	tables: ['flotilla_saga_steps'],
	// Without `where`, SQLite would take `on` for a join condition.
	write: (rows, dialect) => sql`
		${intoJournal}
		select saga, step, state, result, is_compensable, number, schema_version, compensation, code_digest,
			${serverNow(dialect)}
		from ${entryRows(rows, dialect)} where true ${replacingEntry}`,
};

/** Reads the journals of sagas. */
export async function withJournals(
	session: SqlSession,
	sagas: readonly OwnedSaga[],
): Promise<readonly StoredSaga[]> {
	const ids = list(['', ...sagas.map(({ id }) => id)]);
	const steps = await session.query(sql`select * from flotilla_saga_steps where saga in (${ids})`);
	const bySaga = Map.groupBy(steps.rows, ({ saga }) => saga);
	return sagas.map((saga) => ({ saga, entries: (bySaga.get(saga.id) ?? []).map(toEntry) }));
}

/** @param isOrphan Whether its last attempt never ended. */
export function toSaga(row: SqlRow, isOrphan = false): OwnedSaga {
	const outcome = String(row.outcome);
	const isCompensating = row.state === 'compensating' || (row.state === 'failed' && outcome !== '');
	return {
		id: String(row.id),
		operation: commandOfRow(row),
		since: Number(row.since_version),
		caller: row.caller === null ? undefined : JSON.parse(String(row.caller)),
		hasVersionedIds: Number(row.has_versioned_ids) === 1 || undefined,
		input: String(row.input),
		schemaVersion: Number(row.schema_version),
		context: String(row.context),
		depth: Number(row.depth),
		idempotencyKey: String(row.idempotency_key),
		run: Number(row.run),
		operatorRetries: Number(row.operator_retries),
		inputDigest: row.input_digest === null ? undefined : String(row.input_digest),
		parent:
			row.parent === null ? undefined : { id: String(row.parent), run: Number(row.parent_run) },
		worker: String(row.worker),
		epoch: Number(row.epoch),
		rejection: isCompensating ? (JSON.parse(outcome) as Rejection) : undefined,
		attempts: Number(row.failed_attempts),
		counted: Number(row.counted_attempts),
		isRetry: isOrphan || Number(row.failed_attempts) > 0,
	};
}

export function toEntry(row: SqlRow): Entry {
	return {
		step: String(row.step),
		state: row.state as Entry['state'],
		value: String(row.value),
		schemaVersion: Number(row.schema_version),
		isCompensable: Number(row.is_compensable) === 1,
		compensation: row.compensation === null ? undefined : JSON.parse(String(row.compensation)),
		codeDigest: row.code_digest === null ? undefined : Number(row.code_digest),
		number: Number(row.number),
	};
}
