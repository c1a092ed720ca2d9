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
import { isFlotillaError } from '../errors/flotilla-error.ts';
import type { Database, Isolation, SqlSession } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { admittedSnapshot } from './admitted-snapshot.ts';
import { AttemptLog } from './attempt-log.ts';
import { DatabaseActivity } from './database-activity.ts';
import { decryptedRecord, type IdempotencyRecord } from './idempotency-record.ts';
import { findRecord, type RecordKey } from './idempotency-store.ts';
import type { Quarantine } from './quarantine.ts';
import { ReplicaReads } from './replica-reads.ts';
import type { ResultCipher } from './result-cipher.ts';
import { SessionObserver } from './session-observer.ts';
import type { EnterFence, TenantFence } from './tenant-fence.ts';
import { type Idempotency, type Outcome, TransactionBody } from './transaction-body.ts';
import { rejectCancelled, transactionContext } from './transaction-context.ts';
import type { TransactionPart, TransactionRun } from './transaction-part.ts';
import { type SnapshotRequest, UnitHooks } from './unit-hooks.ts';

export interface UnitOfWorkParts {
	readonly contract: Contract;
	readonly database: Database;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
	readonly quarantine: Quarantine;
	readonly cipher: ResultCipher;
	/** A position of a replica means nothing on another shard, so all reads of such a service are strong. */
	readonly isSharded?: boolean;
	/** Keeps the queue of the database short. */
	readonly admission?:
		| Pick<CallAdmission, 'addReplica' | 'enterDatabase' | 'queueLimitOf'>
		| undefined;
}

export interface TransactionOptions {
	/** Prepares it as a part of a transaction of another service, which decides about it. */
	readonly branch?: Branch | undefined;
	/** See `Isolation`. */
	readonly isolation?: Isolation | undefined;
}

/**
 * Admits the transactions and reads of one service to its database, and reports their ends. State, the parts of all
 * features and the idempotency record commit atomically: see `TransactionBody`.
 */
export class UnitOfWork {
	readonly #parts: UnitOfWorkParts;
	readonly #writes: DatabaseActivity;
	readonly #reads: DatabaseActivity;
	readonly #body: TransactionBody;
	/** Features add theirs before the first transaction. */
	readonly hooks: UnitHooks = new UnitHooks();
	/** Set for a sharded service, before the first transaction. */
	fence: TenantFence | undefined;
	/** `undefined` for a database without a replica. */
	readonly replicaReads: ReplicaReads | undefined;
	/** `undefined` if no instance can read a replica. */
	readonly sessions: SessionObserver | undefined;
	/** The time by which idempotency records expire. */
	readonly expiry: ExpiryClock;
	/** Records the retries of the background work of this service. */
	readonly attempts: AttemptLog;
	/** Makes the handles `t`, before features add their members. */
	readonly handles: Handles;

	constructor(parts: UnitOfWorkParts) {
		this.#parts = parts;
		const { database } = parts;
		const replica = parts.isSharded ? undefined : database.replica;
		this.replicaReads = replica && new ReplicaReads(replica, parts);
		this.sessions = this.replicaReads?.sessions ?? unplacedSessionsOf(parts);
		if (replica !== undefined) parts.admission?.addReplica(parts.contract.name);
		this.handles = new Handles(database.dialect, parts.limits);
		this.expiry = new ExpiryClock(parts.host.clock);
		this.attempts = new AttemptLog({ ...parts, maxCrashes: parts.limits.workCrashes });
		this.#writes = new DatabaseActivity(parts, 'transaction');
		this.#reads = new DatabaseActivity(parts, 'read');
		const { handles, expiry, cipher } = this;
		this.#body = new TransactionBody({ service: database.name, handles, expiry, cipher });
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
		this.#body.join(part);
	}

	/** Runs `work` in a transaction, unless an idempotency record exists for it. */
	transaction<T>(
		context: Context,
		once: Idempotency<T> | undefined,
		work: (t: Writer) => Promise<T> | T,
		{ branch, isolation }: TransactionOptions = {},
	): Promise<Outcome<T>> {
		const { database, host, admission } = this.#parts;
		const transact = async (enter?: EnterFence): Promise<Outcome<T>> => {
			const entered = admission?.enterDatabase(context, 'transactions');
			// For a branch, the wait for a place counts towards the limit.
			const branchLimit = branch && admission?.queueLimitOf(context);
			const endWait = entered instanceof Promise ? await entered : entered;
			let parts: readonly TransactionRun[] = [];
			const run = async (session: SqlSession): Promise<Outcome<T>> => {
				endWait?.();
				if (parts.length > 0) this.#failed(parts);
				rejectCancelled(context);
				const ran = await this.#body.run(session, context, once, work, enter?.(session));
				// Do not prepare for a coordinator that has cancelled: the rows would stay locked until the abort.
				if (branch !== undefined) rejectCancelled(context);
				parts = ran.parts;
				return ran.outcome;
			};
			// This wakes dispatchers, which work for all callers.
			const committed = (wasPrepared: boolean): void =>
				host.clock.detach(() => {
					for (const part of parts) part.committed?.(wasPrepared);
				});
			try {
				if (branch === undefined) {
					const limit = database.kind === 'server' ? admission?.queueLimitOf(context) : undefined;
					const outcome = await database.transaction(run, isolation, limit);
					committed(false);
					return outcome;
				}
				const outcome = await database.prepare(branch.transaction, run, branchLimit);
				this.hooks.prepared(branch, () => committed(true));
				return outcome;
			} catch (error) {
				endWait?.();
				this.#failed(parts);
				const recorded = once && mayBeRecorded(error) && (await this.find(once.key));
				if (!recorded) throw error;
				host.onState?.('command.raced');
				return { recorded };
			}
		};
		const { fence } = this;
		return this.#writes.run(context, fence ? () => fence.transaction(context, transact) : transact);
	}

	#failed(parts: readonly TransactionRun[]): void {
		this.#parts.host.clock.detach(() => {
			for (const part of parts) part.failed?.();
		});
	}

	/** Runs `work` on a snapshot. */
	read<T>(
		context: Context,
		work: (t: Reader) => Promise<T> | T,
		after?: SnapshotRequest['after'],
	): Promise<T> {
		const { admission, database } = this.#parts;
		const within = transactionContext(context);
		const mayLag =
			this.replicaReads !== undefined && (context.consistency ?? 'strong') !== 'strong';
		const { replicaReads, sessions } = this;
		const take: SnapshotRequest['take'] = (use) => {
			if (replicaReads !== undefined) return replicaReads.snapshot(use, context);
			if (sessions === undefined)
				return admittedSnapshot(admission?.enterDatabase(context, 'reads'), database, use);
			return sessions.read(context, () =>
				admittedSnapshot(admission?.enterDatabase(context, 'reads'), database, use),
			);
		};
		const request = { after, mayLag, take, cancellation: context.cancellation };
		const run = async (session: SqlSession): Promise<T> => {
			rejectCancelled(context);
			return runInContext(within, work, this.#body.reader(session, context), undefined);
		};
		const { fence, hooks } = this;
		if (fence === undefined) return this.#reads.run(context, () => hooks.snapshot(run, request));
		return this.#reads.run(context, async () => {
			await fence.admit(context);
			return hooks.snapshot((session) => fence.snapshot(context, session, run), request);
		});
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
}

/** A position would cost a round trip, also in the many apps without any replica. */
function unplacedSessionsOf({
	database,
	host,
	isSharded,
}: UnitOfWorkParts): SessionObserver | undefined {
	if (isSharded || !database.mayHaveReplica) return undefined;
	return new SessionObserver((seen) => seen.advanceUnplaced(database.name, host.clock.wallMs()));
}

/** Whether a concurrent run with the same key may have caused the error. */
function mayBeRecorded(error: unknown): boolean {
	if (isDeclaredError(error) || isFlotillaError(error, 'FLOTILLA_COMMIT_UNKNOWN')) return false;
	// A rejection must not wait for one more read of an overloaded database.
	return !isFlotillaError(error, 'FLOTILLA_OVERLOADED');
}
