import { type Administration, administerServices } from '../../admin/administer.ts';
import type { QueuedClaim } from '../../host/lock-store.ts';
import { type LockStatus, LocksAdmin } from './admin-contract.ts';
import { queuesOf } from './deadlock.ts';
import { partsOf } from './lock-request.ts';
import type { ServiceLocks } from './service-locks.ts';

/** Implements `LocksAdmin`. @param services By name of the service. */
export function administerLocks(services: ReadonlyMap<string, ServiceLocks>): Administration {
	return administerServices(LocksAdmin, services, (locks) => ({
		queries: {
			list: async (_, page) =>
				page.slice(listLocks(await locks.list()), ({ kind, name, tenant = '' }) => [
					kind,
					name,
					tenant,
				]),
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
