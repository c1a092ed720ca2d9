import { batched, rowSource } from '../database/rows/batched-rows.ts';
import { issue } from '../database/session/issue.ts';
import { setBased } from '../database/statements/set-based.ts';
import { type Sql, sql } from '../database/statements/sql.ts';
import type { BatchKind, SqlRow, SqlSession } from '../host/database.ts';
import { type CommandForms, compareInputs, type IdempotencyRecord } from './idempotency-record.ts';
import { isEncrypted } from './result-cipher.ts';

/**
 * Distinguishes records whose scope names the tenant of their caller, if it has one, from those of earlier releases, which
 * have no version.
 */
const scopeVersion = sql`2`;

/** Identifies work that must take effect once. */
export interface RecordKey {
	/** The namespace of the key: the caller and the operation, or the event and the subscriber. */
	readonly scope: string;
	readonly key: string;
	/**
	 * Whether an expired record counts until it is swept: after a long stop, the platform repeats events and calls
	 * that were in flight.
	 */
	readonly untilSwept?: boolean;
	/** The tenant for which the work runs. The record moves with it. */
	readonly tenant?: string | undefined;
	/** See `WorkOrigin.holder`. */
	readonly holder?: string | undefined;
	/**
	 * For a signed-in caller, when guests may send the same command: where its record is if the caller was a
	 * guest on an earlier attempt.
	 */
	readonly asGuest?: OtherScope | undefined;
	/** For a caller with a tenant: where its record is if a release that ignored tenants ran an earlier attempt. */
	readonly beforeTenants?:
		| (OtherScope & {
				/** Whether no other tenant can have used the key. */
				readonly isOwn: boolean;
		  })
		| undefined;
}

/** Another place where the record of a command may be. */
interface OtherScope {
	readonly scope: string;
	/** A record of another input does not count; `undefined` accepts any. */
	readonly command: CommandForms | undefined;
}

/** The outcome of a record that does not say in which tenant its command ran. It is never stored. */
export const ofUnknownTenant = 'of-unknown-tenant';

/** The outcome in the scope of guests when the caller was signed in: only that caller gets the result. */
export const signedIn = 'signed-in';

/** The outcome of a record whose result was erased with a person. Its value is the effect of the command. */
export const wasErased = 'was-erased';

/** Reads a record; `undefined` when there is none or it has expired. */
export async function findRecord(
	session: SqlSession,
	{ scope, key, asGuest, beforeTenants, untilSwept }: RecordKey,
	nowMs: number,
): Promise<IdempotencyRecord | undefined> {
	// SQLite builds a table for each `in`, which costs several times the look-up.
	const scopes =
		asGuest || beforeTenants
			? sql`in (${scope}, ${asGuest?.scope ?? scope}, ${beforeTenants?.scope ?? scope})`
			: sql`= ${scope}`;
	const { rows } = await session.query(sql`
		select scope, scope_version, input_digest, outcome, value, version, since_version, older from flotilla_once
		where scope ${scopes} and key = ${key}
			and expires_at_ms >= ${untilSwept ? 0 : nowMs}`);
	const own = rows.find((row) => row.scope === scope);
	if (own !== undefined) return recordOf(own);
	const ofGuest = rows.find((row) => isIn(asGuest, row) && row.outcome !== signedIn);
	if (ofGuest !== undefined) return recordOf(ofGuest);
	const older = rows.find((row) => isIn(beforeTenants, row) && row.scope_version === null);
	if (older === undefined) return undefined;
	if (beforeTenants?.isOwn) return recordOf(older);
	return { ...recordOf(older), outcome: ofUnknownTenant, value: undefined };
}

function isIn(other: OtherScope | undefined, row: SqlRow): boolean {
	if (other === undefined || row.scope !== other.scope) return false;
	return other.command === undefined || compareInputs(other.command, recordOf(row)) !== 'other';
}

function recordOf(row: SqlRow): IdempotencyRecord {
	const { input_digest, outcome, value, version, since_version: since, older } = row;
	const text = String(value);
	return {
		inputDigest: String(input_digest),
		outcome: String(outcome),
		...(isEncrypted(text)
			? { value: undefined, encrypted: text }
			: { value: text === '' ? undefined : JSON.parse(text) }),
		...(Number(version) !== 1 && { version: Number(version) }),
		...(since !== null && { since: Number(since) }),
		...(older !== null && { older: JSON.parse(String(older)) }),
	};
}

export interface RecordTimes {
	readonly nowMs: number;
	readonly expiresAtMs: number;
}

/**
 * Inserts a record, or replaces an expired one. Returns false when a valid record exists.
 *
 * @param times.isExpectedNew Whether a record is so unlikely that it may make the transaction run again.
 */
export async function insertRecord(
	session: SqlSession,
	key: RecordKey,
	record: IdempotencyRecord,
	times: RecordTimes & { readonly isExpectedNew?: boolean | undefined },
): Promise<boolean> {
	const row = rowOf(key, record, times.expiresAtMs);
	const statement = sql`
		${insertion(row)} excluded.expires_at_ms
		where flotilla_once.expires_at_ms < ${key.untilSwept ? 0 : times.nowMs}`;
	const { changes } = await session.query(
		times.isExpectedNew ? batched(statement, { kind: newRecords, rows: [row] }) : statement,
	);
	return changes > 0;
}

/** Makes the record of a caller without a tenant move with one. */
export function assignRecord(session: SqlSession, { scope, key }: RecordKey, tenant: string): void {
	issue(
		session,
		sql`update flotilla_once set tenant = ${tenant} where scope = ${scope} and key = ${key}`,
	);
}

/** Gives a delegated command its final record. */
export function replaceRecord(
	session: SqlSession,
	key: RecordKey,
	record: IdempotencyRecord,
	expiresAtMs: number,
): void {
	const row = rowOf(key, record, expiresAtMs);
	const statement = sql`${insertion(row)} excluded.expires_at_ms`;
	issue(session, batched(statement, { kind: finalRecords, rows: [row] }));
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
	const row = rowOf(key, record, times.expiresAtMs);
	// The column rejects null.
	const statement = sql`
		${insertion(row)}
		case when flotilla_once.expires_at_ms < ${key.untilSwept ? 0 : times.nowMs}
			then excluded.expires_at_ms end`;
	issue(session, batched(statement, { kind: newRecords, rows: [row] }));
}

interface RecordRow {
	readonly scope: string;
	readonly key: string;
	readonly digest: string;
	readonly outcome: string;
	readonly result: string;
	readonly expiry: number;
	readonly version: number;
	readonly since: number | undefined;
	readonly older: string | undefined;
	readonly holder: string | undefined;
	/** Empty for none. Only the rows of earlier releases have null. */
	readonly tenant: string;
}

function rowOf(
	{ scope, key, holder, tenant = '' }: RecordKey,
	{ inputDigest: digest, outcome, value, encrypted, version = 1, since, older }: IdempotencyRecord,
	expiry: number,
): RecordRow {
	return {
		scope,
		key,
		digest,
		outcome,
		result: encrypted ?? JSON.stringify(value) ?? '',
		expiry,
		version,
		since: since === version ? undefined : since,
		older: older && JSON.stringify(older),
		holder,
		tenant,
	};
}

const intoRecords = sql`
	insert into flotilla_once (scope, scope_version, key, input_digest, outcome, value, expires_at_ms,
		version, since_version, older, holder, tenant)`;

/** The statement up to the new expiry time of an existing record. */
function insertion(row: RecordRow): Sql {
	return sql`
		${intoRecords}
		values (${row.scope}, ${scopeVersion}, ${row.key}, ${row.digest}, ${row.outcome}, ${row.result}, ${row.expiry},
			${row.version}, ${row.since}, ${row.older}, ${row.holder}, ${row.tenant})
		${replacing}`;
}

const replacing = sql`
	on conflict (scope, key) do update set scope_version = excluded.scope_version,
		input_digest = excluded.input_digest, outcome = excluded.outcome, value = excluded.value,
		version = excluded.version, since_version = excluded.since_version, older = excluded.older,
		holder = excluded.holder, tenant = excluded.tenant, expires_at_ms =`;

const recordRows = rowSource<RecordRow>({
	scope: 'text',
	key: 'text',
	digest: 'text',
	outcome: 'text',
	result: 'text',
	expiry: 'bigint',
	version: 'bigint',
	since: 'bigint',
	older: 'text',
	holder: 'text',
	tenant: 'text',
});

/** The primary key proves that the records of a batch are new. */
const newRecords: BatchKind<RecordRow> = {
	// Mentions have a foreign key.
	tables: ['flotilla_once', 'flotilla_mentions'],
	write: (rows, dialect) => sql`
		${intoRecords}
		select scope, ${scopeVersion}, key, digest, outcome, result, expiry, version, since, older, holder, tenant
		from ${recordRows(rows, dialect)}`,
};

const finalRecords: BatchKind<RecordRow> = {
	tables: newRecords.tables,
	// Without `where`, SQLite would take `on` for a join condition.
	write: (rows, dialect) =>
		sql`${newRecords.write(rows, dialect) as Sql} where true ${replacing} excluded.expires_at_ms`,
};

/**
 * Keeps a guest from sending the command of a signed-in caller again. Returns false if the caller sent it as
 * a guest before, and that record is valid.
 */
export async function claimFromGuests(
	session: SqlSession,
	recordKey: RecordKey,
	record: IdempotencyRecord,
	times: RecordTimes,
): Promise<boolean> {
	const { key, asGuest, untilSwept = false, holder } = recordKey;
	if (asGuest === undefined) return true;
	const older = record.older && { ...record.older, response: undefined };
	const claim = { ...record, older, outcome: signedIn, value: undefined };
	const ofGuests = { scope: asGuest.scope, key, untilSwept, holder };
	if (await insertRecord(session, ofGuests, claim, { ...times, isExpectedNew: true })) return true;
	return (await findRecord(session, recordKey, times.nowMs)) === undefined;
}

/**
 * Erases the results of records. The records stay, so their commands do not run again.
 *
 * @param keys Selects their scopes and keys.
 */
export async function eraseResults(session: SqlSession, keys: Sql): Promise<void> {
	await session.query(
		setBased(sql`
		update flotilla_once
		set outcome = ${wasErased}, older = null, value = case when outcome = 'answer' then '"done"' else '"none"' end
		where (scope, key) in (${keys}) and value not in ('', '{}') and outcome <> ${wasErased}`),
	);
}
