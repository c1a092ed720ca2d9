import { isUnstated, type Owner, tenantRequired } from '../../context/tenant-ids.ts';
import { InFlight } from '../../host/in-flight.ts';
import { lockLimits } from './limits.ts';

/**
 * The names that tenants have locked here lately. Code without a tenant that locks one of them probably wants to keep that
 * tenant out, and would not. No store knows the name of a lock that nobody holds, so each instance has only its own memory.
 */
export class TenantNames {
	readonly #names = new InFlight<string, true>();

	/** @throws {FlotillaError} `FLOTILLA_TENANT_REQUIRED` */
	check(name: string, owner: Owner): void {
		const isKnown = this.#names.has(name);
		if (isKnown && isUnstated(owner)) throw tenantRequired(`A tenant uses the lock '${name}'`);
		if (isKnown || owner.tenant === undefined) return;
		this.#names.set(name, true);
		if (this.#names.size > lockLimits.namesOfTenants)
			this.#names.delete(this.#names.oldestKey as string);
	}
}
