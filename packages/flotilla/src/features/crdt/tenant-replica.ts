import type { CrdtEntry, CrdtPath, CrdtReplica } from '@flotilla/protocols/crdt';
import { CallContext } from '../../call/call-context.ts';
import type { Context } from '../../context/context.ts';
import { currentContext } from '../../context/current.ts';
import {
	isUnstated,
	ownerOf,
	storedId,
	type TenantOptions,
	tenantRequired,
} from '../../context/tenant-ids.ts';
import type { CrdtStore } from './crdt-store.ts';

/** Above the rank of any write of an earlier release. */
const OWN_RANK = 2 ** 40;

/**
 * The values of the tenant for which the code runs. Their paths begin with the name of the CRDT and the tenant, which is empty
 * for none. Entries of earlier releases have only the name, and nothing says whose they are: everybody reads them beneath
 * their own, until somebody removes them.
 */
export class TenantReplica implements CrdtReplica {
	readonly #store: CrdtStore;
	readonly #options: TenantOptions | undefined;

	constructor(store: CrdtStore, options: TenantOptions | undefined) {
		this.#store = store;
		this.#options = options;
	}

	get writer(): string {
		return this.#store.writer;
	}

	under(path: CrdtPath): readonly CrdtEntry[] {
		const [earlier, own] = [this.#store.under(path), this.#store.under(this.#ownPath(path))];
		if (earlier.length === 0) return own;
		return [...earlier, ...own.map((entry) => ({ ...entry, rank: entry.rank + OWN_RANK }))];
	}

	async write(path: CrdtPath, json: string | undefined): Promise<void> {
		const written = this.#store.write(this.#ownPath(path), json);
		if (json !== undefined || this.#store.under(path).length === 0) return written;
		await Promise.all([written, this.#store.write(path, undefined)]);
	}

	#ownPath([name = '', ...keys]: CrdtPath): CrdtPath {
		const context = currentContext();
		const owner = ownerOf(context, this.#options);
		if (isUnstated(owner) && this.#store.hasTenants(name) && !hasCaller(context?.outer ?? context))
			throw tenantRequired(`Tenants have values of the CRDT '${name}'`);
		return [storedId(owner.tenant ?? '', name), ...keys];
	}
}

/** Guests have their own values. Background work would take those for the values of everybody. */
function hasCaller(context: Context | undefined): boolean {
	return context instanceof CallContext && !context.isAccepted;
}
