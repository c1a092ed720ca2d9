// A new service begins with the map of the app's other services. Otherwise it would put a pinned tenant on any shard.

import type { Dialect, ScriptSession } from '../../../host/database.ts';
import type { Service } from '../../../service/service.ts';
import type { Siblings } from '../../../service/shard-tools.ts';
import { problemsOfPolicies, type TenantTable } from '../model/table-rules.ts';
import { findTenants } from '../store/census.ts';
import { advanceGate, strangersGate, strangersVersions } from '../store/gates.ts';
import { placeTenants, readPlacements } from '../store/map.ts';
import { openShard } from '../store/open-shard.ts';

/** Returns the shard of each tenant, according to the first other sharded service that knows it. */
export async function readSiblingMaps(
	{ contract }: Service,
	{ services, server }: Siblings,
): Promise<ReadonlyMap<string, number>> {
	const shards = new Map<string, number>();
	for (const sibling of services) {
		if (sibling.sharded === undefined || sibling.contract.name === contract.name) continue;
		await using opened = new AsyncDisposableStack();
		await (await openShard(sibling, server, opened))?.snapshot(async (session) => {
			for await (const page of readPlacements(session))
				for (const [tenant, shard] of page) shards.getOrInsert(tenant, shard);
		});
	}
	return shards;
}

/** Fills the map of a service that has no tenant yet. One that has some keeps them all on the home shard. */
export async function inheritMap(
	session: ScriptSession,
	shards: ReadonlyMap<string, number>,
	{ tables, dialect }: { readonly tables: readonly TenantTable[]; readonly dialect: Dialect },
): Promise<void> {
	if (problemsOfPolicies(tables).length > 0) return;
	if ((await findTenants(session, tables, dialect)).length > 0) return;
	// An instance of an unsharded version must not write the rows of those tenants here.
	const version = strangersVersions.counting;
	await advanceGate(session, strangersGate, { state: 'closed', version });
	for (const [shard, tenants] of Map.groupBy(shards.keys(), (one) => shards.get(one) as number))
		for (let first = 0; first < tenants.length; first += 1_000)
			await placeTenants(session, tenants.slice(first, first + 1_000), shard);
}
