import type { Administration } from '../../admin/administer.ts';
import { ownerOf } from '../../context/tenant-ids.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database } from '../../host/database.ts';
import type { LockQueues } from '../../host/lock-store.ts';
import type { FeatureInstance, FeatureParts } from '../../service/feature.ts';
import type { Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import { callingContext } from '../../work/calling-context.ts';
import { Election } from './election.ts';
import { Fences } from './fence.ts';
import type { Elections, HeldLock, LockEnvironment, LockMembers, LockOptions } from './lock.ts';
import { lockRequest } from './lock-request.ts';
import { locksMigration } from './migration.ts';
import { recordedLocks } from './recorded-locks.ts';
import { ServiceLocks } from './service-locks.ts';
import { SqlLocks } from './sql-locks.ts';
import { TenantNames } from './tenant-names.ts';

/**
 * Adds `lock`, `t.fence` and `elect` to a service. It has no timer and no connection before the first claim.
 *
 * @example
 * service(Reports, { migrations, uses: [locks] }, ({ tx, lock }) => …);
 */
export const locks: Feature<LockMembers> = {
	name: 'locks',
	migrations: [locksMigration],
	create: (parts: FeatureParts) => new Coordination(parts),
};

class Coordination implements FeatureInstance {
	readonly implementationMembers = {
		elect: (service: Service, elect: Elections<never>['elect']) =>
			this.#addElections(service, elect),
	};
	readonly #parts: FeatureParts;
	readonly #locks = new Map<string, ServiceLocks>();
	readonly #elections: Election[] = [];

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		const { services, units, peers, host, telemetry, lockStore } = parts;
		for (const { name: service } of services.map(({ contract }) => contract)) {
			const unit = units.get(service);
			const queues = this.#open(service, unit?.database);
			if (queues === undefined) continue;
			const locks = new ServiceLocks({
				service,
				instance: peers.instance,
				queues,
				host,
				telemetry,
			});
			this.#locks.set(service, locks);
			unit?.join(
				new Fences({ database: unit.database, locks, host, isRecorded: lockStore !== undefined }),
			);
		}
	}

	environmentOf({ contract: { name: service } }: Service): LockEnvironment {
		const names = new TenantNames();
		const lock = async (name: string, options: LockOptions = {}): Promise<HeldLock> => {
			const context = callingContext(service, 'lock');
			const owner = ownerOf(context, options);
			const { allTenants: _, ...others } = options;
			const request = lockRequest(
				name,
				{ ...others, tenant: owner.tenant },
				context.deadlineMs - this.#parts.host.clock.monotonicMs(),
				this.#parts.limits,
			);
			names.check(name, owner);
			if (!context.inTransaction) return this.#locksOf(service).lock(context, request);
			const message = `The service '${service}' asked for the lock '${name}' inside a transaction.`;
			throw new FlotillaError('FLOTILLA_CALL_IN_TX', message);
		};
		return { lock };
	}

	#addElections(
		{ contract: { name: service } }: Service,
		elect: Elections<never>['elect'] = {},
	): void {
		const { units, host, telemetry, limits } = this.#parts;
		for (const [name, lead] of Object.entries(elect)) {
			if (typeof lead !== 'function') {
				const message = `The election '${name}' of '${service}' is not a function.`;
				throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
			}
			const [locks, unit] = [this.#locksOf(service), units.get(service)];
			this.#elections.push(
				new Election({ service, name, lead, locks, unit, host, telemetry, limits }),
			);
		}
	}

	async admin(): Promise<Administration> {
		const { administerLocks } = await import('./administration.ts');
		return administerLocks(this.#locks);
	}

	async start(): Promise<void> {
		for (const election of this.#elections) election.start();
	}

	async drain(): Promise<void> {
		for (const election of this.#elections) election.resign();
	}

	async close(): Promise<void> {
		await Promise.all(this.#elections.map((election) => election.close()));
		await Promise.all([...this.#locks.values()].map((locks) => locks.close()));
	}

	#open(service: string, database: Database | undefined): LockQueues | undefined {
		const { lockStore, host } = this.#parts;
		const queues = lockStore?.openLocks(service);
		if (database === undefined) return queues;
		return queues
			? recordedLocks(queues, database, host.clock)
			: new SqlLocks(database, host.clock);
	}

	#locksOf(service: string): ServiceLocks {
		const locks = this.#locks.get(service);
		if (locks !== undefined) return locks;
		const message = `The service '${service}' has no place for locks: add \`migrations: []\` to its options, or configure a \`lockStore\`.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
}
