import type { CallContext } from '../../../call/call-context.ts';
import type { Context } from '../../../context/context.ts';
import { issue } from '../../../database/session/issue.ts';
import { sql } from '../../../database/statements/sql.ts';
import { errorTable } from '../../../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import { redirectIn, wrongShard } from '../../../errors/wrong-shard.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import { homeShard } from '../../../host/registry.ts';
import type { EnterFence, FencedRun, TenantFence } from '../../../work/tenant-fence.ts';
import { gateOf, isStrangerError, passGate, readGate, schedulesGate } from '../store/gates.ts';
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

	constructor(served: ServedShard, database: Database, shard: number) {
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
		return read().finally(() => this.#verify(tenant, version));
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
		const tenant = context.principal?.tenant;
		if (tenant === undefined) return this.#withoutTenant(context, run);
		const version = await this.#served.admit(tenant);
		try {
			return await run((session) => this.#enter(context, session, new Set([tenant])));
		} catch (error) {
			if (isUnrelated(error)) throw error;
			await this.#verify(tenant, version);
			throw this.#explained(error);
		}
	}

	/** The transaction learns its tenants as it runs. If one of them has not been seen before, it runs once more. */
	async #withoutTenant<T>(context: Context, run: (enter: EnterFence) => Promise<T>): Promise<T> {
		const served = this.#served;
		const before = context.isShardWide ? await served.readGate(schedulesGate) : undefined;
		if (before?.state === 'closed') throw this.#changed(undefined);
		for (let isLast = false; ; isLast = true) {
			const named = new Set<string | undefined>();
			try {
				return await run((session) => {
					named.clear();
					return this.#enter(context, session, named);
				});
			} catch (error) {
				if (isUnrelated(error)) throw error;
				if (before && (await served.readGate(schedulesGate))?.version !== before.version)
					throw this.#changed(undefined);
				if (!isStrangerError(error)) throw error;
				for (const tenant of named) await this.#admitNamed(context, tenant);
				if (isLast || named.size === 0) throw this.#explained(error);
			}
		}
	}

	async #admitNamed({ isShardWide }: Context, tenant: string | undefined): Promise<void> {
		if (tenant === undefined) return;
		this.#served.forget(tenant);
		try {
			await this.#served.admit(tenant);
		} catch (error) {
			// A call can follow the tenant. A schedule cannot.
			if (!isShardWide || redirectIn(error, this.#database.name)?.shard === undefined) throw error;
			throw this.#crossShard(
				`a schedule cannot use an id or a key of '${tenant}', which is on another shard`,
			);
		}
	}

	#enter(context: Context, session: SqlSession, named: Set<string | undefined>): FencedRun {
		const { dialect } = this.#database;
		const { isShardWide = false } = context;
		const isForNobody = named.size === 0 && !isShardWide;
		return {
			statements: isForNobody ? this.#withoutSql(session) : session,
			name: (tenant) => {
				if (!isShardWide && named.size > 0 && !named.has(tenant))
					throw this.#crossShard('a transaction can use the ids and keys of only one tenant');
				named.add(tenant);
			},
			write: (record) => {
				const tenants = [...named].filter((tenant) => tenant !== undefined);
				if (isShardWide) passGate(session, schedulesGate, dialect);
				for (const tenant of tenants) passGate(session, gateOf(tenant), dialect);
				if (!isForNobody) return;
				if (tenants.length === 0) this.#requireHome();
				else if (record !== undefined) {
					// A retry follows that tenant, so the record must too.
					const { scope, key } = record;
					issue(
						session,
						sql`update flotilla_once set tenant = ${tenants[0]} where scope = ${scope} and key = ${key}`,
					);
				}
			},
		};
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
		return this.#crossShard(
			'a transaction cannot write the rows of a tenant that is not on its shard',
			error,
		);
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
