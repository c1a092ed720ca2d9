import { type Administration, administerServices } from '../../admin/administer.ts';
import { readGrants } from '../../database/lease-table.ts';
import { sql } from '../../database/sql.ts';
import type { QueuedClaim } from '../../host/lock-store.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { type LockStatus, LocksAdmin } from './admin-contract.ts';
import { queuesOf } from './deadlock.ts';
import { partsOf } from './lock-request.ts';
import type { ServiceLocks } from './service-locks.ts';

/** Implements `LocksAdmin`. Both maps are by name of the service. */
export function administerLocks(
	services: ReadonlyMap<string, ServiceLocks>,
	units: ReadonlyMap<string, UnitOfWork>,
): Administration {
	return administerServices(LocksAdmin, services, (locks, service) => ({
		queries: {
			list: async (_, page) => {
				const unit = units.get(service);
				const tasks = unit === undefined ? [] : await listTasks(unit);
				return page.slice([...listLocks(await locks.list()), ...tasks], ({ kind, name }) => [
					kind,
					name,
				]);
			},
		},
	}));
}

/** Describes the locks and elections of a service. */
function listLocks(claims: readonly QueuedClaim[]): readonly LockStatus[] {
	return [...queuesOf(claims).values()].map(([first, ...others]) => {
		const { name, instance, token, ttlMs } = first as QueuedClaim;
		const waiters = others.map((waiter) => ({ instance: waiter.instance }));
		return { ...partsOf(name), holder: { instance, token, ttlMs }, waiters };
	});
}

/** Describes the tasks that one instance does for all: the delivery of events, jobs and schedules, projections, connectors. */
async function listTasks({
	database,
	limits: { leaseMs },
}: UnitOfWork): Promise<readonly LockStatus[]> {
	const tasks = sql`select name, holder from flotilla_leases where name not like '%/%' order by name`;
	return (await readGrants(database, tasks)).map(({ name, holder }) => ({
		kind: 'task',
		name: String(name),
		// The part behind the slash tells two starts of an instance apart.
		holder: {
			instance: String(holder).replace(/\/[^/]*$/, ''),
			token: 0,
			ttlMs: leaseMs,
		},
		waiters: [],
	}));
}
