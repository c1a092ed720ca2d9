import { issue } from '../database/issue.ts';
import type { Migration } from '../database/migration.ts';
import { type Sql, sql } from '../database/sql.ts';
import type { SqlSession } from '../host/database.ts';
import { limits } from '../limits.ts';

/**
 * The idempotency table. A record commits together with the effect of its work, so work with the same
 * scope and key takes effect once. It serves commands, whose answers are returned again, and delivered
 * events.
 */
export const idempotencyMigration: Migration = {
	name: 'flotilla-0001-once',
	sql: `
create table flotilla_once (
	scope text not null,
	key text not null,
	input_digest text not null,
	outcome text not null,
	value text not null,
	expires_at_ms bigint not null,
	primary key (scope, key)
);
create index flotilla_once_by_expiry on flotilla_once (expires_at_ms);
`,
};

/** Stands in the keys of records that a saga needs until it ends, before the saga: `DIGEST saga trips/ID`. */
export const ofSaga = ' saga ';

/** Identifies work that must take effect once. */
export interface RecordKey {
	/** The namespace of the key: the caller and the operation, or the event and the subscriber. */
	readonly scope: string;
	readonly key: string;
	/**
	 * Whether an expired record counts until it is swept: after a long stop, the platform repeats events and calls
	 * that were under way.
	 */
	readonly untilSwept?: boolean;
	/**
	 * For a signed-in caller, when guests may send the same command: where its record is if the caller was a
	 * guest on an earlier try. Only a record of that input counts; of any when absent.
	 */
	readonly asGuest?: { readonly scope: string; readonly inputDigest: string | undefined };
}

/** The outcome in the scope of guests when the caller was signed in: only that caller gets the answer. */
export const signedIn = 'signed-in';

/** The outcome of a record whose answer was erased with a person. Its value is the effect of the command. */
export const wasErased = 'was-erased';

export interface IdempotencyRecord {
	/** A digest of the input, which detects a key that is reused for another input; empty for events. */
	readonly inputDigest: string;
	/** `seen` for events, `answer` or `signed-in` for commands, or the code of a declared error. */
	readonly outcome: string;
	/** The answer, or the data of the error, in wire form. */
	readonly value: unknown;
}

/** Reads a record; `undefined` when there is none or it has expired. */
export async function findRecord(
	session: SqlSession,
	{ scope, key, asGuest, untilSwept }: RecordKey,
	nowMs: number,
): Promise<IdempotencyRecord | undefined> {
	// SQLite builds a table for each `in`, which costs several times the look-up.
	const scopes = asGuest ? sql`in (${scope}, ${asGuest.scope})` : sql`= ${scope}`;
	const { rows } = await session.query(sql`
		select scope, input_digest, outcome, value from flotilla_once
		where scope ${scopes} and key = ${key}
			and expires_at_ms >= ${untilSwept ? 0 : nowMs}`);
	const ofGuest = rows.find(
		({ outcome, input_digest }) =>
			outcome !== signedIn && input_digest === (asGuest?.inputDigest ?? input_digest),
	);
	const row = rows.find((one) => one.scope === scope) ?? ofGuest;
	if (row === undefined) return undefined;
	return {
		inputDigest: String(row.input_digest),
		outcome: String(row.outcome),
		value: row.value === '' ? undefined : JSON.parse(String(row.value)),
	};
}

export interface RecordTimes {
	readonly nowMs: number;
	readonly expiresAtMs: number;
}

/**
 * Inserts a record, or replaces an expired one. Returns false when a valid record exists.
 */
export async function insertRecord(
	session: SqlSession,
	key: RecordKey,
	record: IdempotencyRecord,
	times: RecordTimes,
): Promise<boolean> {
	const { changes } = await session.query(sql`
		${insertion(key, record, times)} excluded.expires_at_ms
		where flotilla_once.expires_at_ms < ${key.untilSwept ? 0 : times.nowMs}`);
	return changes > 0;
}

/** Gives a command the final record of its saga. */
export async function replaceRecord(
	session: SqlSession,
	{ scope, key }: RecordKey,
	record: IdempotencyRecord,
	expiresAtMs: number,
): Promise<void> {
	const { inputDigest, outcome } = record;
	const value = JSON.stringify(record.value) ?? '';
	await session.query(sql`
		insert into flotilla_once (scope, key, input_digest, outcome, value, expires_at_ms)
		values (${scope}, ${key}, ${inputDigest}, ${outcome}, ${value}, ${expiresAtMs})
		on conflict (scope, key) do update set input_digest = excluded.input_digest,
			outcome = excluded.outcome, value = excluded.value, expires_at_ms = excluded.expires_at_ms`);
}

/**
 * Inserts a record, or replaces an expired one. When a valid record exists, the statement fails with
 * `FLOTILLA_DATABASE_CONSTRAINT`, and with it the transaction. So COMMIT can follow without a wait.
 */
export function insertOnlyRecord(
	session: SqlSession,
	key: RecordKey,
	record: IdempotencyRecord,
	times: RecordTimes,
): void {
	// The column refuses null.
	issue(
		session,
		sql`
		${insertion(key, record, times)}
		case when flotilla_once.expires_at_ms < ${key.untilSwept ? 0 : times.nowMs}
			then excluded.expires_at_ms end`,
	);
}

/** The statement up to the new expiry time of an existing record. */
function insertion(
	{ scope, key }: RecordKey,
	{ inputDigest, outcome, value }: IdempotencyRecord,
	{ expiresAtMs }: RecordTimes,
): Sql {
	return sql`
		insert into flotilla_once (scope, key, input_digest, outcome, value, expires_at_ms)
		values (${scope}, ${key}, ${inputDigest}, ${outcome}, ${JSON.stringify(value) ?? ''}, ${expiresAtMs})
		on conflict (scope, key) do update set input_digest = excluded.input_digest,
			outcome = excluded.outcome, value = excluded.value, expires_at_ms =`;
}

/**
 * Keeps a guest from sending the command of a signed-in caller again. Returns false if the caller sent it as
 * a guest before, and that record is valid.
 */
export async function claimFromGuests(
	session: SqlSession,
	recordKey: RecordKey,
	inputDigest: string,
	times: RecordTimes,
): Promise<boolean> {
	const { key, asGuest, untilSwept = false } = recordKey;
	if (asGuest === undefined) return true;
	const claim = { inputDigest, outcome: signedIn, value: undefined };
	if (await insertRecord(session, { scope: asGuest.scope, key, untilSwept }, claim, times))
		return true;
	return (await findRecord(session, recordKey, times.nowMs)) === undefined;
}

/** Deletes some expired records that no saga needs, and returns their number. */
export async function sweepRecords(session: SqlSession, nowMs: number): Promise<number> {
	const { changes } = await session.query(sql`
		delete from flotilla_once where (scope, key) in (
			select scope, key from flotilla_once
			where expires_at_ms < ${nowMs} and key not like ${`%${ofSaga}%`}
			limit ${limits.recordsSweptAtOnce})`);
	return changes;
}

/**
 * Erases the answers of records. The records stay, so their commands do not run again.
 *
 * @param keys Selects their scopes and keys.
 */
export async function eraseAnswers(session: SqlSession, keys: Sql): Promise<void> {
	await session.query(sql`
		update flotilla_once
		set outcome = ${wasErased}, value = case when outcome = 'answer' then '"done"' else '"none"' end
		where (scope, key) in (${keys}) and value not in ('', '{}') and outcome <> ${wasErased}`);
}
