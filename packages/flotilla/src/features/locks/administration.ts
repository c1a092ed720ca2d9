import { readGrants } from '../../database/lease-table.ts';
import { sql } from '../../database/sql.ts';
import type { Database } from '../../host/database.ts';
import type { QueuedClaim } from '../../host/lock-store.ts';
import { queuesOf } from './deadlock.ts';
import { partsOf } from './lock-request.ts';

/** An entry of `GET /locks`. */
export interface ListedLock {
	readonly service: string;
	readonly name: string;
	/** `lock`, `election`, or `task` for a lease of the platform, which has the token 0 and no queue. */
	readonly kind: string;
	readonly holder: Pick<QueuedClaim, 'instance' | 'token' | 'ttlMs'>;
	/** In the order of their turns. */
	readonly waiters: readonly Pick<QueuedClaim, 'instance'>[];
}

/** Describes the locks and elections of a service. */
export function listLocks(service: string, claims: readonly QueuedClaim[]): readonly ListedLock[] {
	return [...queuesOf(claims).values()].map(([first, ...others]) => {
		const { name, instance, token, ttlMs } = first as QueuedClaim;
		const waiters = others.map((waiter) => ({ instance: waiter.instance }));
		return { service, ...partsOf(name), holder: { instance, token, ttlMs }, waiters };
	});
}

/** Describes the tasks that one instance does for all: the delivery of events, jobs and schedules, projections, connectors. */
export async function listTasks(
	database: Database,
	leaseMs: number,
): Promise<readonly ListedLock[]> {
	const tasks = sql`select name, holder from flotilla_leases where name not like '%/%' order by name`;
	return (await readGrants(database, tasks)).map(({ name, holder }) => ({
		service: database.name,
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
