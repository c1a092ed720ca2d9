import type { Redirect } from '../../errors/wrong-shard.ts';
import { homeShard, onShard, serviceName } from '../../host/registry.ts';
import { transportLimits } from '../limits.ts';

/**
 * The shards on which this process has last found tenants. It may be wrong at any time: an instance checks each request
 * against its own database, and redirects it. So a caller needs no copy of the map.
 */
export class TenantRoutes {
	/** Whether any service is known to be sharded. */
	isUsed = false;
	/** The calls that wait for the end of a move. */
	pausedCalls = 0;
	/** By name of the service, then by tenant. */
	readonly #shards = new Map<string, Map<string, number>>();

	/** @param sharded The names of the services that the app declares as sharded. Those of other apps show it by a redirect. */
	constructor(sharded: readonly string[]) {
		for (const service of sharded) this.#tenantsOf(service);
	}

	isSharded(service: string): boolean {
		return this.#shards.has(service);
	}

	/** The name under which to look for the instances that serve a tenant. @param service With or without its major version. */
	nameFor(service: string, tenant: string | undefined): string {
		const tenants = this.#shards.get(serviceName(service));
		const shard = tenants && (tenant === undefined ? homeShard : tenants.get(tenant));
		return shard === undefined ? service : onShard(service, shard);
	}

	learn({ service, tenant, shard }: Redirect): void {
		const tenants = this.#tenantsOf(service);
		if (tenant === undefined || shard === undefined) return;
		if (tenants.size >= transportLimits.routedTenants) tenants.clear();
		tenants.set(tenant, shard);
	}

	/** Call it when a shard cannot be reached: it may have been emptied and stopped. Returns whether there was a route. */
	forget(service: string, tenant: string | undefined): boolean {
		return tenant !== undefined && this.#shards.get(service)?.delete(tenant) === true;
	}

	#tenantsOf(service: string): Map<string, number> {
		this.isUsed = true;
		return this.#shards.getOrInsertComputed(service, () => new Map());
	}
}
