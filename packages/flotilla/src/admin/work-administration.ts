import type { Contract } from '../contract/contract.ts';
import { type Administration, administerServices } from './administer.ts';
import type { BulkBatch, BulkResult } from './bulk-contract.ts';
import type { FailedWork, WorkKind } from './failed-work.ts';
import { type FailedWorkStore, type FailedWorkStores, stillFailed } from './failed-work-store.ts';
import { type Listing, Pager, type SortKey } from './page.ts';
import { secretNamesOf } from './secret-names.ts';
import {
	type FailedWorkDetails,
	WorkAdmin,
	type WorkBulkFilter,
	type WorkFilter,
	type WorkId,
	workKinds,
} from './work-contract.ts';

/** The stores of one service. */
type Stores = ReadonlyMap<WorkKind, FailedWorkStore>;

/**
 * Implements `WorkAdmin` on the stores of the features of this process.
 *
 * @param contracts Those of the app.
 */
export function administerWork(
	features: readonly FailedWorkStores[],
	contracts: readonly Contract[],
): Administration {
	const services = new Map<string, Map<WorkKind, FailedWorkStore>>();
	for (const { kind, stores } of features) {
		for (const [service, store] of stores) {
			services.set(service, (services.get(service) ?? new Map()).set(kind, store));
		}
	}
	return administerServices(WorkAdmin, services, (stores) => ({
		queries: {
			list: (filter, page) => listAll(stores, filter, page),
			show: (wanted) => withWork(stores, wanted, detailsOf),
			select: ({ filter: { kind, state } }, page) => stores.get(kind)?.list({ state }, page),
			secrets: () => ({ fields: secretNamesOf(contracts) }),
		},
		commands: {
			retry: (wanted) =>
				withWork(stores, wanted, async (store, work) => {
					const [reason] = await store.retry([work.id]);
					if (reason !== undefined) throw stillFailed(reason);
					return work;
				}),
			apply: (batch) => retryBatch(stores, batch),
			discard: (wanted) =>
				withWork(stores, wanted, async (store, work) => {
					const details = await detailsOf(store, work);
					return (await store.discard(work.id)) ? details : undefined;
				}),
		},
	}));
}

/** Lists one kind after another. A sort key is the rank of the kind, followed by the key within its store. */
async function listAll(
	stores: Stores,
	{ kind: wanted, state, id }: WorkFilter,
	page: Pager,
): Promise<Listing<FailedWork>> {
	const [lastRank = -1, ...lastKey] = page.after ?? [];
	const filter = { state, ids: id === undefined ? undefined : [id] };
	const keys = new Map<FailedWork, SortKey>();
	for (const [rank, kind] of workKinds.entries()) {
		const store = stores.get(kind);
		if (store === undefined || kind !== (wanted ?? kind) || rank < Number(lastRank)) continue;
		const own = new Pager(rank === lastRank ? lastKey : undefined, page.count - 1);
		const { entries } = await store.list(filter, own);
		for (const { item, key } of entries) keys.set(item, [rank, ...key]);
		if (keys.size >= page.count) break;
	}
	return page.of([...keys.keys()], (item) => keys.get(item) as SortKey);
}

/** Calls `action` if the work exists and its last attempt has failed. */
async function withWork<T>(
	stores: Stores,
	{ kind, id }: WorkId,
	action: (store: FailedWorkStore, work: FailedWork) => Promise<T>,
): Promise<T | undefined> {
	const store = stores.get(kind);
	if (store === undefined) return undefined;
	const [entry] = (await store.list({ ids: [id] }, new Pager(undefined, 1))).entries;
	return entry && action(store, entry.item);
}

async function detailsOf(store: FailedWorkStore, work: FailedWork): Promise<FailedWorkDetails> {
	return { ...work, ...(await store.details(work.id)) };
}

/** Retries the items of a batch that still match its filter. */
async function retryBatch(
	stores: Stores,
	{ filter: { kind, state }, items }: BulkBatch<'retry', WorkBulkFilter>,
): Promise<BulkResult> {
	const store = stores.get(kind);
	const ids = items.map(({ id }) => id);
	const listing = await store?.list({ state, ids }, new Pager(undefined, ids.length));
	const matching = listing?.entries.map(({ item }) => item.id) ?? [];
	if (store === undefined || matching.length === 0) return { changed: 0, stillFailed: 0 };
	const reasons = await store.retry(matching);
	return { changed: matching.length - reasons.length, stillFailed: reasons.length };
}
