import type { FailedWork, WorkKind } from '../work/failed-work.ts';
import { type Administration, administerServices } from './administer.ts';
import { type FailedWorkStore, type FailedWorkStores, stillFailed } from './failed-work-store.ts';
import { adminLimits } from './limits.ts';
import { type Listing, Pager, type SortKey } from './page.ts';
import {
	type FailedWorkDetails,
	type RetrySummary,
	WorkAdmin,
	type WorkFilter,
	type WorkId,
	workKinds,
} from './work-contract.ts';

/** The stores of one service. */
type Stores = ReadonlyMap<WorkKind, FailedWorkStore>;

/** Implements `WorkAdmin` on the stores of the features of this process. */
export function administerWork(features: readonly FailedWorkStores[]): Administration {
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
		},
		commands: {
			retry: (wanted) =>
				withWork(stores, wanted, async (store, work) => {
					const [reason] = await store.retry([work.id]);
					if (reason !== undefined) throw stillFailed(reason);
					return work;
				}),
			retryAll: ({ kind, state }) => {
				const store = stores.get(kind);
				return store && retryAll(store, state);
			},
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
	{ kind: wanted, ...filter }: WorkFilter,
	page: Pager,
): Promise<Listing<FailedWork>> {
	const [lastRank = -1, ...lastKey] = page.after ?? [];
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
	const [entry] = (await store.list({ id }, new Pager(undefined, 1))).entries;
	return entry && action(store, entry.item);
}

async function detailsOf(store: FailedWorkStore, work: FailedWork): Promise<FailedWorkDetails> {
	return { ...work, payload: await store.payload(work.id) };
}

/** Passes through the list once, so work that fails again immediately is not retried twice. */
async function retryAll(
	store: FailedWorkStore,
	state: WorkFilter['state'],
): Promise<RetrySummary | undefined> {
	const summary = { retried: 0, stillFailed: 0 };
	for (let after: SortKey | undefined; ; ) {
		const page = new Pager(after, adminLimits.retryBatchSize - 1);
		const { entries } = await store.list({ state }, page);
		if (entries.length === 0) return after && summary;
		const reasons = await store.retry(entries.map(({ item }) => item.id));
		summary.retried += entries.length - reasons.length;
		summary.stillFailed += reasons.length;
		if (entries.length < page.count) return summary;
		after = entries.at(-1)?.key;
	}
}
