import type { Context } from '../context/context.ts';
import { runInContext } from '../context/current.ts';
import type { ExpiryClock } from '../database/clocks/expiry-clock.ts';
import type { Handles } from '../database/session/handles.ts';
import type { Reader, Writer } from '../database/session/session.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { SqlSession } from '../host/database.ts';
import { encryptedRecord, type IdempotencyRecord } from './idempotency-record.ts';
import {
	claimFromGuests,
	insertOnlyRecord,
	insertRecord,
	type RecordKey,
} from './idempotency-store.ts';
import type { ResultCipher } from './result-cipher.ts';
import type { FencedRun } from './tenant-fence.ts';
import { transactionContext } from './transaction-context.ts';
import {
	checkDistinctMembers,
	type TransactionPart,
	type TransactionRun,
} from './transaction-part.ts';

/** The key of a transaction that must take effect once, and the record of its result. */
export interface Idempotency<T> {
	readonly key: RecordKey;
	/** A record that does not depend on the result is inserted first, which saves a look-up. */
	readonly record:
		| IdempotencyRecord
		| ((result: T) => IdempotencyRecord | Promise<IdempotencyRecord>);
	readonly expiresAtMs: number;
	/** For a record that is inserted first: whether this is very likely the first attempt. The work may then start at once. */
	readonly isExpectedNew?: boolean;
}

/** The result of a transaction, or the record of an earlier one with the same key. */
export type Outcome<T> = { readonly result: T } | { readonly recorded: IdempotencyRecord };

interface TransactionBodyParts {
	readonly service: string;
	readonly handles: Handles;
	readonly expiry: ExpiryClock;
	readonly cipher: ResultCipher;
}

/** The work between BEGIN and COMMIT: the function of a service, the parts of its features, and the idempotency record. */
export class TransactionBody {
	readonly #parts: TransactionBodyParts;
	readonly #features: TransactionPart[] = [];
	#hasDistinctMembers = false;

	constructor(parts: TransactionBodyParts) {
		this.#parts = parts;
	}

	join(part: TransactionPart): void {
		this.#features.push(part);
		this.#hasDistinctMembers = false;
	}

	/** The handle `t` of a snapshot, with the members of the features. */
	reader(session: SqlSession, context: Context): Reader {
		const t = this.#parts.handles.reader(session);
		for (const feature of this.#features) Object.assign(t, feature.read?.(context, session));
		return t;
	}

	/** Runs the function of a transaction once. After a conflict, the database calls it again. */
	async run<T>(
		session: SqlSession,
		context: Context,
		once: Idempotency<T> | undefined,
		work: (t: Writer) => Promise<T> | T,
		fenced: FencedRun | undefined,
	): Promise<{ readonly outcome: Outcome<T>; readonly parts: readonly TransactionRun[] }> {
		const nowMs = this.#parts.expiry.nowMs();
		if (once !== undefined && typeof once.record !== 'function') {
			const times = { nowMs, expiresAtMs: once.expiresAtMs, isExpectedNew: once.isExpectedNew };
			const isFirst = await insertRecord(session, once.key, once.record, times);
			if (!isFirst) return { outcome: { recorded: once.record }, parts: [] };
		}
		const parts: TransactionRun[] = [];
		const { t, nesting, end } = this.#parts.handles.writer(fenced?.statements ?? session, parts);
		for (const feature of this.#features)
			parts.push(feature.begin(context, session, t, nesting, fenced));
		this.#addMembers(t, parts);
		const result = await runInContext(transactionContext(context), work, t, undefined);
		end();
		for (const part of parts) {
			const writing = part.write?.(session);
			if (writing !== undefined) await writing;
		}
		if (typeof once?.record === 'function') {
			await recordResult(session, once, await once.record(result), {
				nowMs,
				cipher: this.#parts.cipher,
			});
			for (const part of parts) if (part.recorded) await part.recorded(once.key);
		}
		fenced?.write(once?.key);
		return { outcome: { result }, parts };
	}

	#addMembers(t: Writer, parts: readonly TransactionRun[]): void {
		if (!this.#hasDistinctMembers) checkDistinctMembers(this.#parts.service, t, parts);
		this.#hasDistinctMembers = true;
		for (const { members } of parts) Object.assign(t, members);
	}
}

/**
 * Inserts the record of a result. It is not looked up before: on PostgreSQL, a look-up that finds nothing
 * conflicts with every transaction that inserts a key near by.
 */
async function recordResult<T>(
	session: SqlSession,
	{ key, expiresAtMs }: Idempotency<T>,
	record: IdempotencyRecord,
	{ nowMs, cipher }: { readonly nowMs: number; readonly cipher: ResultCipher },
): Promise<void> {
	const times = { nowMs, expiresAtMs };
	if (!(await claimFromGuests(session, key, record, times))) {
		const message = `A guest sent the command with the key '${key.key}' before.`;
		throw new FlotillaError('FLOTILLA_DATABASE_CONTENTION', message);
	}
	insertOnlyRecord(session, key, encryptedRecord(record, cipher), times);
}
