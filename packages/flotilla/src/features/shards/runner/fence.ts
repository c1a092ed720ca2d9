import type { CallContext } from '../../../call/call-context.ts';
import type { Context } from '../../../context/context.ts';
import { errorTable } from '../../../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import { redirectIn, wrongShard } from '../../../errors/wrong-shard.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import { homeShard } from '../../../host/registry.ts';
import type { Sharding } from '../../../service/sharding.ts';
import { assignRecord } from '../../../work/idempotency-store.ts';
import type { EnterFence, FencedRun, TenantFence } from '../../../work/tenant-fence.ts';
import {
	gateOf,
	isStrangerError,
	keepUnsharded,
	passGate,
	readGate,
	schedulesGate,
} from '../store/gates.ts';
import type { ServedShard } from './served-shard.ts';

type Acting = Pick<Context, 'principal' | 'isShardWide'>;

/**
 * See `TenantFence`. Work runs for one of three:
 *
 * - **A tenant.** It passes that tenant's gate.
 * - **The whole shard**, as a schedule does. It passes the gate of schedules, and those of the tenants that it names.
 * - **Nobody**, as a webhook does. It runs no SQL, and belongs to the tenant that it names, or else to the home shard.
 */
export class Fence implements TenantFence {
	readonly shard: number;
	readonly #served: ServedShard;
	readonly #database: Database;
	readonly #hasUnsharded: boolean;
	/** The tenant that each call or delivery for nobody has named. Its later transactions, such as that for its error, stay with it. */
	readonly #named = new WeakMap<Context, string | null>();

	constructor(
		served: ServedShard,
		database: Database,
		{ shard, sharding }: { readonly shard: number; readonly sharding: Sharding },
	) {
		this.#hasUnsharded = sharding.unsharded.length > 0 && database.dialect === 'postgres';
		this.#served = served;
		this.#database = database;
		this.shard = shard;
	}

	shards(): Promise<readonly number[]> {
		return this.#served.shards();
	}

	async isHere(tenant: string): Promise<boolean> {
		return Promise.try(() => this.#served.admit(tenant)).then(
			() => true,
			() => false,
		);
	}

	async admit({ principal }: Acting): Promise<unknown> {
		return principal?.tenant === undefined ? undefined : this.#served.admit(principal.tenant);
	}

	async about<T>(tenant: string | undefined, read: () => Promise<T>): Promise<T> {
		if (tenant === undefined) {
			this.#requireHome();
			return read();
		}
		const version = await this.#served.admit(tenant);
		try {
			return await read();
		} finally {
			await this.#verify(tenant, version);
		}
	}

	async aboutNamed<T>(context: Context, tenant: string, read: () => Promise<T>): Promise<T> {
		const acting = context.outer ?? context;
		if (acting.isShardWide) await this.#requireHere(tenant);
		else this.#bind(acting, tenant);
		return this.about(tenant, read);
	}

	/** Runs a call. One that only asks for the record of an earlier attempt must not miss it on a shard that its tenant has left. */
	async call(call: CallContext, next: () => Promise<unknown>): Promise<unknown> {
		if (call.branch !== undefined)
			throw this.#crossShard(
				'it cannot take part in `atomic`: the decision could reach the wrong shard',
			);
		const tenant = call.principal?.tenant;
		if (call.onlyRecorded && !call.isShardWide) return this.about(tenant, next);
		if (tenant !== undefined) await this.#served.admit(tenant);
		return next();
	}

	async snapshot<T>(
		context: Context,
		session: SqlSession,
		work: (statements: SqlSession) => Promise<T>,
	): Promise<T> {
		const tenant = context.principal?.tenant;
		if (tenant === undefined && context.isShardWide !== true)
			return work(this.#withoutSql(session));
		// The response comes with that of the first statement of `work`.
		const gate = readGate(session, tenant === undefined ? schedulesGate : gateOf(tenant));
		const [result, passed] = await Promise.allSettled([work(session), gate]);
		if (passed.status === 'rejected') throw passed.reason;
		if (passed.value?.state !== 'open') throw this.#changed(tenant);
		if (result.status === 'rejected') throw result.reason;
		return result.value;
	}

	async transaction<T>(context: Context, run: (enter: EnterFence) => Promise<T>): Promise<T> {
		if (context.isShardWide) return this.#forShard(run);
		const tenant = this.#tenantOf(context);
		const version = tenant ? await this.#served.admit(tenant) : undefined;
		try {
			return await run((session) => this.#enter(context, session));
		} catch (error) {
			if (isUnrelated(error)) throw error;
			if (tenant) await this.#verify(tenant, version as number);
			// It has named its tenant only now, so nothing says that the tenant was here.
			else if (this.#tenantOf(context)) return this.transaction(context, run);
			throw this.#explained(error);
		}
	}

	#enter(context: Context, session: SqlSession): FencedRun {
		const isForNobody = context.principal?.tenant === undefined;
		return {
			statements: isForNobody ? this.#withoutSql(session) : session,
			name: (tenant) => this.#bind(context, tenant ?? null),
			write: (record) => {
				const tenant = this.#tenantOf(context);
				if (!tenant) return this.#requireHome();
				passGate(session, gateOf(tenant), this.#database.dialect);
				if (this.#hasUnsharded) keepUnsharded(session);
				// A retry follows that tenant, so the record must too.
				if (isForNobody && record !== undefined) assignRecord(session, record, tenant);
			},
		};
	}

	/** If a tenant that it names has not been seen before, the transaction runs once more. */
	async #forShard<T>(run: (enter: EnterFence) => Promise<T>): Promise<T> {
		const { dialect } = this.#database;
		const before = await this.#served.readGate(schedulesGate);
		if (before?.state !== 'open') throw this.#changed(undefined);
		const named = new Set<string>();
		const enter: EnterFence = (session) => {
			named.clear();
			return {
				statements: session,
				name: (tenant) => void (tenant !== undefined && named.add(tenant)),
				write: () => {
					for (const gate of [schedulesGate, ...[...named].map(gateOf)])
						passGate(session, gate, dialect);
				},
			};
		};
		for (let isLast = false; ; isLast = true) {
			try {
				return await run(enter);
			} catch (error) {
				if (isUnrelated(error)) throw error;
				const after = await this.#served.readGate(schedulesGate);
				if (after?.version !== before.version) throw this.#changed(undefined);
				if (!isStrangerError(error)) throw error;
				for (const tenant of named) await this.#requireHere(tenant);
				if (isLast || named.size === 0) throw this.#explained(error);
			}
		}
	}

	/** A call can follow a tenant to another shard. A schedule cannot. */
	async #requireHere(tenant: string): Promise<void> {
		this.#served.forget(tenant);
		try {
			await this.#served.admit(tenant);
		} catch (error) {
			if (redirectIn(error, this.#database.name)?.shard === undefined) throw error;
			throw this.#crossShard(
				`a schedule runs on each shard, and cannot work for '${tenant}' of another`,
			);
		}
	}

	/** `null` if work for nobody has named the ids of callers without a tenant. */
	#tenantOf(context: Context): string | null | undefined {
		return context.principal?.tenant ?? this.#named.get(context);
	}

	#bind(context: Context, tenant: string | null): void {
		const own = this.#tenantOf(context);
		if (own === undefined) this.#named.set(context, tenant);
		else if (own !== tenant)
			throw this.#crossShard('a call can use the ids and keys of only one tenant');
	}

	/** Rejects if the gate of a tenant has changed. */
	async #verify(tenant: string, version: number): Promise<void> {
		const gate = await this.#served.readGate(gateOf(tenant));
		if (gate?.state !== 'open' || gate.version !== version) throw this.#changed(tenant);
	}

	/** The next attempt finds out where the tenant is now. */
	#changed(tenant: string | undefined): FlotillaError {
		if (tenant !== undefined) this.#served.forget(tenant);
		return wrongShard({ service: this.#database.name, tenant, shard: undefined });
	}

	#requireHome(): void {
		if (this.shard !== homeShard)
			throw wrongShard({ service: this.#database.name, tenant: undefined, shard: homeShard });
	}

	#explained(error: unknown): unknown {
		if (!isStrangerError(error)) return error;
		const reason = 'a transaction cannot write the rows of a tenant that is not on its shard';
		const further = this.#hasUnsharded ? ', and only a schedule can write an unsharded table' : '';
		return this.#crossShard(reason + further, error);
	}

	#withoutSql(session: SqlSession): SqlSession {
		return {
			query: (statement) =>
				statement.savepoint === undefined
					? Promise.reject(this.#crossShard('SQL without a tenant would see only one shard'))
					: session.query(statement),
		};
	}

	#crossShard(reason: string, cause?: unknown): FlotillaError {
		const message = `'${this.#database.name}' is sharded, so ${reason}.`;
		return new FlotillaError('FLOTILLA_CROSS_SHARD', message, { cause });
	}
}

/** Whether an error claims nothing about rows. Its caller retries, and a database that is down or overloaded gets no further read. */
function isUnrelated(error: unknown): boolean {
	return isFlotillaError(error) && errorTable[error.code].status >= 503;
}
