import { type Administration, administerServices } from '../admin/administer.ts';
import { LeasesAdmin } from '../admin/lease-contract.ts';
import { readGrants } from '../database/leases/lease-table.ts';
import { sql } from '../database/statements/sql.ts';
import type { Database } from '../host/database.ts';

/** Implements `LeasesAdmin`. @param databases By name of the service. */
export function administerLeases(
	databases: ReadonlyMap<string, Database>,
	ttlMs: number,
): Administration {
	// Locks and memberships share the table, under names with a slash.
	const tasks = sql`select name, holder from flotilla_leases where name not like '%/%' order by name`;
	return administerServices(LeasesAdmin, databases, (database) => ({
		queries: {
			list: async (_, page) => {
				const leases = (await readGrants(database, tasks)).map(({ name, holder }) => ({
					name: String(name),
					// The part after the slash distinguishes two starts of an instance.
					instance: String(holder).replace(/\/[^/]*$/, ''),
					ttlMs,
				}));
				return page.slice(leases, ({ name }) => [name]);
			},
		},
	}));
}
