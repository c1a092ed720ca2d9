import type { CallAdmission } from '../call/admission/call-admission.ts';
import type { Branch } from '../call/atomic-calls.ts';
import type { Context } from '../context/context.ts';
import { runInContext } from '../context/current.ts';
import type { Contract } from '../contract/contract.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import { ExpiryClock } from '../database/clocks/expiry-clock.ts';
import { Handles } from '../database/session/handles.ts';
import type { Reader, Writer } from '../database/session/session.ts';
import { singleStatement } from '../database/session/single-statement.ts';
import { stringOf } from '../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Database, Isolation, SqlSession } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import type { Activity, Telemetry } from '../telemetry/telemetry.ts';
import { AttemptLog } from './attempt-log.ts';
import type { LivingHolders } from './held-records.ts';
import { decryptedRecord, encryptedRecord, type IdempotencyRecord } from './idempotency-record.ts';
import {
	claimFromGuests,
	findRecord,
	insertOnlyRecord,
	insertRecord,
	type RecordKey,
} from './idempotency-store.ts';
import type { Quarantine } from './quarantine.ts';
import { ReplicaReads } from './replica-reads.ts';
import type { ResultCipher } from './result-cipher.ts';
import {
	checkDistinctMembers,
	type TransactionPart,
	type TransactionRun,
} from './transaction-part.ts';

export interface UnitOfWorkParts {
	readonly contract: Contract;
	readonly database: Database;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
	readonly quarantine: Quarantine;
	readonly cipher: ResultCipher;
	/** Keeps the queue of the database short. */
	readonly admission?: Pick<CallAdmission, 'enterDatabase' | 'queueLimitOf'> | undefined;
}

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

export interface TransactionOptions {
	/** Prepares it as a part of a transaction of another service, which decides about it. */
	readonly branch?: Branch | undefined;
	/** See `Isolation`. */
	readonly isolation?: Isolation | undefined;
}

/** A snapshot that a call asks for. */
export interface SnapshotRequest extends Pick<Context, 'cancellation'> {
	/** The tokens of events that its projections must have seen. */
	readonly after: string | readonly string[] | undefined;
	/** Whether it may come from a replica that is behind. */
	readonly mayLag: boolean;
	/** Takes a snapshot at the consistency level of the call. */
	take<T>(work: (session: SqlSession) => Promise<T>): Promise<T>;
}

/** Called when a transaction was prepared; call `committed` after it has committed here. */
export type PreparedListener = (branch: Branch, committed: () => void) => void;

/** The result of a transaction, or the record of an earlier one with the same key. */
export type Outcome<T> = { readonly result: T } | { readonly recorded: IdempotencyRecord };

/**
 * The transactions of one service. State, the parts of all features and the idempotency record commit
 * atomically.
 */
export class UnitOfWork {
	readonly #parts: UnitOfWorkParts;
	readonly #writes: Activity;
	readonly #reads: Activity;
	readonly #features: TransactionPart[] = [];
	/** Set by the feature that ends prepared transactions. */
	onPrepared: PreparedListener = () => {};
	/** Called after a commit that has appended events. Set by the feature that serves the log to readers. */
	onAppended: () => void = () => {};
	/** Takes the snapshots of `read`. The feature that keeps projections replaces it. */
	snapshot: <T>(work: (session: SqlSession) => Promise<T>, request: SnapshotRequest) => Promise<T> =
		(work, { take }) => take(work);
	/** Decides about the expired records that have a holder. Set by the feature whose work holds records. */
	livingHolders: LivingHolders = async (holders) => new Set(holders);
	/** `undefined` for a database without a replica. */
	readonly replicaReads: ReplicaReads | undefined;
	/** The time by which idempotency records expire. */
	readonly expiry: ExpiryClock;
	/** Records the retries of the background work of this service. */
	readonly attempts: AttemptLog;
	/** Makes the handles `t`, before features add their members. */
	readonly handles: Handles;
	#hasDistinctMembers = false;

	constructor(parts: UnitOfWorkParts) {
		this.#parts = parts;
		const { database, telemetry } = parts;
		this.replicaReads = database.replica && new ReplicaReads(database, database.replica, telemetry);
		this.handles = new Handles(database.dialect, parts.limits);
		this.expiry = new ExpiryClock(parts.host.clock);
		this.attempts = new AttemptLog({ ...parts, maxCrashes: parts.limits.workCrashes });
		this.#writes = this.#activity('transaction', 'info');
		this.#reads = this.#activity('read', 'debug');
	}

	get database(): Database {
		return this.#parts.database;
	}

	get cipher(): ResultCipher {
		return this.#parts.cipher;
	}

	get limits(): Limits {
		return this.#parts.limits;
	}

	/** Adds the part of a feature to all future transactions. */
	join(part: TransactionPart): void {
		this.#features.push(part);
		this.#hasDistinctMembers = false;
	}

	/** Runs `work` in a transaction, unless an idempotency record exists for it. */
	transaction<T>(
		context: Context,
		once: Idempotency<T> | undefined,
		work: (t: Writer) => Promise<T> | T,
		{ branch, isolation }: TransactionOptions = {},
	): Promise<Outcome<T>> {
		const { database, host, admission } = this.#parts;
		return this.#traced(context, this.#writes, async () => {
			const entered = admission?.enterDatabase(context, 'transactions');
			// Before the wait for a place, which counts towards the limit.
			const limit = branch && admission?.queueLimitOf(context);
			const endWait = entered instanceof Promise ? await entered : entered;
			let parts: readonly TransactionRun[] = [];
			const run = async (session: SqlSession): Promise<Outcome<T>> => {
				endWait?.();
				rejectCancelled(context);
				const ran = await this.#run(session, context, once, work);
				// Do not prepare for a coordinator that has cancelled: the rows would stay locked until the abort.
				if (branch !== undefined) rejectCancelled(context);
				parts = ran.parts;
				return ran.outcome;
			};
			// This wakes dispatchers, which work for all callers.
			const committed = (wasPrepared: boolean): void =>
				host.clock.detach(() => {
					for (const part of parts) part.committed(wasPrepared);
				});
			try {
				if (branch === undefined) {
					const outcome = await database.transaction(run, isolation);
					committed(false);
					return outcome;
				}
				const outcome = await database.prepare(branch.transaction, run, limit);
				this.onPrepared(branch, () => committed(true));
				return outcome;
			} catch (error) {
				endWait?.();
				const recorded = once && mayBeRecorded(error) && (await this.find(once.key));
				if (!recorded) throw error;
				host.onState?.('command.raced');
				return { recorded };
			}
		});
	}

	/** Runs `work` on a snapshot. */
	read<T>(
		context: Context,
		work: (t: Reader) => Promise<T> | T,
		after?: SnapshotRequest['after'],
	): Promise<T> {
		const within = transactionContext(context);
		const { replicaReads, database } = this;
		const mayLag = replicaReads !== undefined && (context.consistency ?? 'strong') !== 'strong';
		const snapshot: SnapshotRequest['take'] = (use) =>
			replicaReads?.snapshot(use, context) ?? database.snapshot(use);
		const take: SnapshotRequest['take'] = (use) => {
			const takeInPlace = (endWait: () => void) => {
				const taken = snapshot((session) => {
					endWait();
					return use(session);
				});
				taken.catch(endWait);
				return taken;
			};
			const entered = this.#parts.admission?.enterDatabase(context, 'reads');
			if (entered === undefined) return snapshot(use);
			return entered instanceof Promise ? entered.then(takeInPlace) : takeInPlace(entered);
		};
		return this.#traced(context, this.#reads, () =>
			this.snapshot(
				async (session) => {
					rejectCancelled(context);
					const t = this.handles.reader(session);
					for (const feature of this.#features) Object.assign(t, feature.read?.(context, session));
					return runInContext(within, work, t, undefined);
				},
				{ after, mayLag, take, cancellation: context.cancellation },
			),
		);
	}

	/** Reads the idempotency record of a key. @param context The context of the call, if there is one. */
	find(key: RecordKey, context?: Context): Promise<IdempotencyRecord | undefined> {
		const nowMs = this.expiry.nowMs();
		return singleStatement(this.database, 'snapshot', async (session) => {
			if (context !== undefined) rejectCancelled(context);
			const stored = await findRecord(session, key, nowMs);
			return stored && decryptedRecord(stored, this.cipher);
		});
	}

	/** Runs the transaction once; after a conflict it runs again. */
	async #run<T>(
		session: SqlSession,
		context: Context,
		once: Idempotency<T> | undefined,
		work: (t: Writer) => Promise<T> | T,
	): Promise<{ readonly outcome: Outcome<T>; readonly parts: readonly TransactionRun[] }> {
		const nowMs = this.expiry.nowMs();
		if (once !== undefined && typeof once.record !== 'function') {
			const times = { nowMs, expiresAtMs: once.expiresAtMs, isExpectedNew: once.isExpectedNew };
			const isFirst = await insertRecord(session, once.key, once.record, times);
			if (!isFirst) return { outcome: { recorded: once.record }, parts: [] };
		}
		const parts: TransactionRun[] = [];
		const { t, nesting, end } = this.handles.writer(session, parts);
		for (const feature of this.#features) parts.push(feature.begin(context, session, t, nesting));
		this.#addMembers(t, parts);
		const result = await runInContext(transactionContext(context), work, t, undefined);
		end();
		for (const part of parts) {
			const writing = part.write(session);
			if (writing !== undefined) await writing;
		}
		if (typeof once?.record === 'function') {
			await recordResult(session, once, await once.record(result), { nowMs, cipher: this.cipher });
			for (const part of parts) if (part.recorded) await part.recorded(once.key);
		}
		return { outcome: { result }, parts };
	}

	#addMembers(t: Writer, parts: readonly TransactionRun[]): void {
		if (!this.#hasDistinctMembers) checkDistinctMembers(this.database.name, t, parts);
		this.#hasDistinctMembers = true;
		for (const { members } of parts) Object.assign(t, members);
	}

	async #traced<T>(context: Context, activity: Activity, work: () => Promise<T>): Promise<T> {
		if (context.inTransaction) {
			const { name } = this.#parts.contract;
			const message = `The service '${name}' opened a transaction inside a transaction.`;
			throw new FlotillaError('FLOTILLA_TX_NESTED', message);
		}
		const { clock, random } = this.#parts.host;
		const trace = context.trace.child(random);
		const startMs = clock.monotonicMs();
		try {
			const result = await work();
			activity.ended(trace, startMs, 'ok');
			return result;
		} catch (error) {
			const { code = 'exception' } = (error ?? {}) as { code?: unknown };
			activity.ended(trace, startMs, String(code), { error: stringOf(error) }, 'info');
			throw error;
		}
	}

	#activity(kind: 'transaction' | 'read', level: 'info' | 'debug'): Activity {
		const { contract, database, telemetry } = this.#parts;
		return telemetry.activity({
			name: `${contract.name} ${kind}`,
			kind: 'internal',
			service: contract.name,
			metric: 'db.client.operation.duration',
			help: 'Duration of transactions, from their start to their durable end.',
			labels: {
				'db.system.name': database.dialect === 'sqlite' ? 'sqlite' : 'postgresql',
				'db.namespace': contract.name,
				'db.operation.name': kind,
			},
			message: kind,
			level,
		});
	}
}

/**
 * Checks for cancellation once a connection or a row is free. A slow database must not work for callers that have
 * left, or every retry would lengthen its queue.
 */
function rejectCancelled({ cancellation: { reason } }: Context): void {
	if (reason === undefined) return;
	const message = 'The call was cancelled while it waited for its database.';
	throw new FlotillaError(reason.code, message, { effect: 'none', cause: reason });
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

/** Whether a concurrent run with the same key may have caused the error. */
function mayBeRecorded(error: unknown): boolean {
	return !isDeclaredError(error) && !isFlotillaError(error, 'FLOTILLA_COMMIT_UNKNOWN');
}

/** The expiry time of a record that is created now. */
export function recordExpiry(nowMs: number, limits: Limits): number {
	return nowMs + limits.idempotencyRetentionMs;
}

/** Marks the context: code in a transaction may await only its statements. */
function transactionContext(outer: Context): Context {
	const { trace, deadlineMs, priority, principal, peer, cancellation } = outer;
	return { trace, deadlineMs, priority, principal, peer, cancellation, inTransaction: true, outer };
}
