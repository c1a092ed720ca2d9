import type { Context } from '../context/context.ts';
import type { SqlSession } from '../host/database.ts';
import type { RecordKey } from './idempotency-store.ts';

/**
 * Keeps the work of a sharded service to the tenants of this process's shard. All its rejections of work that belongs on
 * another shard are `FLOTILLA_WRONG_SHARD`.
 */
export interface TenantFence {
	readonly shard: number;
	/** Lists all shards. Only the home shard knows them. */
	shards(): Promise<readonly number[]>;
	/** Whether a tenant was here when this process last looked. */
	isHere(tenant: string): Promise<boolean>;
	/** Runs a transaction. If that fails after its tenant has left, the error may be due to missing rows, so it is replaced. */
	transaction<T>(context: Context, run: (enter: EnterFence) => Promise<T>): Promise<T>;
	/** Runs the function of a snapshot, whose result counts only if the snapshot has its tenant. */
	snapshot<T>(
		context: Context,
		session: SqlSession,
		work: (statements: SqlSession) => Promise<T>,
	): Promise<T>;
	/** Resolves if the tenant of a context is here. Call it before `snapshot`. */
	admit(context: Pick<Context, 'principal' | 'isShardWide'>): Promise<unknown>;
	/** Reads the platform's rows of a tenant. The outcome counts only if the tenant has been here all the time. */
	about<T>(tenant: string | undefined, read: () => Promise<T>): Promise<T>;
	/** The same for a tenant that the code of a context has named: see `FencedRun.name`. */
	aboutNamed<T>(context: Context, tenant: string, read: () => Promise<T>): Promise<T>;
}

/** Called for each run of a transaction's function. */
export type EnterFence = (session: SqlSession) => FencedRun;

/** One run of a transaction in a sharded service. */
export interface FencedRun {
	/** The session for the SQL of the service. It rejects code that runs for neither a tenant nor a whole shard. */
	readonly statements: SqlSession;
	/**
	 * Declares that the transaction uses an id or a key of this tenant, so it must run on that tenant's shard.
	 *
	 * @throws {FlotillaError} `FLOTILLA_CROSS_SHARD`: it is already bound to another tenant.
	 */
	name(tenant: string | undefined): void;
	/** Issues the check that fails the transaction unless its tenants are here until it commits. */
	write(record: RecordKey | undefined): void;
}
