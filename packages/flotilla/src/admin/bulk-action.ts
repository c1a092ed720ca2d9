// The caller drives a bulk action: it first reads the ids of all items that match, then changes exactly those, batch by
// batch. So no item is changed twice, no later item at all, and the app keeps no state that an interruption could strand.

import { errorTable, isErrorCode } from '../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { BulkBatch, BulkItem, BulkRequest, BulkResult } from './bulk-contract.ts';
import { pages } from './client.ts';
import { adminLimits } from './limits.ts';
import type { Selection } from './plan.ts';
import type { AdminCallOptions, AdminPage } from './request.ts';
import { type AdminFailure, errorOf, placeKey } from './route.ts';

type SelectedItem = BulkItem & { readonly shard?: number | undefined };

/** The client of an admin contract with bulk actions: `JobsAdmin`, `SagasAdmin` or `WorkAdmin`. */
export interface BulkClient<Action extends string, Filter> {
	readonly select: (
		request: BulkRequest<Action, Filter>,
		options?: AdminCallOptions,
	) => Promise<AdminPage<SelectedItem & { readonly service: string }>>;
	readonly apply: (
		batch: BulkBatch<Action, Filter>,
		options?: AdminCallOptions,
	) => Promise<AdminPage<BulkResult>>;
}

/** The items that a bulk action will change. Nothing has changed yet. */
export interface BulkSelection {
	/** The number of items. */
	readonly total: number;
	/** By name of the service. */
	readonly items: ReadonlyMap<string, readonly SelectedItem[]>;
	/** The processes that could not be asked. */
	readonly failures: readonly AdminFailure[];
	/** False if `failures` may hide items. */
	readonly isComplete: boolean;
	/** Changes one batch, whose items are on one shard. `applyInBulk` calls it. */
	readonly apply: (service: string, items: readonly SelectedItem[]) => Promise<BulkResult>;
}

/** How far a bulk action is. The counts add up to `total` at its end. */
export interface BulkProgress extends BulkResult {
	readonly total: number;
	/** The number of items that were gone, or no longer matched, at their turn. */
	readonly skipped: number;
}

/** Options of `applyInBulk`. */
export interface BulkOptions {
	/** The most items in a second: a whole number from 1. */
	readonly perSecond: number;
	/** Waits for up to 1_000 ms: `setTimeout` of `node:timers/promises`, or `(ms) => world.sleep(ms)` in a simulation. */
	readonly sleep: (ms: number) => Promise<unknown>;
	/** Stops the action after the batch that is in flight. */
	readonly signal?: AbortSignal | undefined;
	/** Called after each batch. */
	readonly onProgress?: (progress: BulkProgress) => void;
}

/**
 * Finds the items that match a filter and allow an action. It changes nothing, so alone it is a dry run.
 *
 * @throws {FlotillaError} Like any query. `FLOTILLA_INPUT_INVALID` also if more than 1_000_000 items match.
 * @example
 * const selection = await selectInBulk(adminClient(SagasAdmin, fleet), { action: 'retry', filter: { state: 'failed' } });
 * const { changed } = await applyInBulk(selection, { perSecond: 100, sleep: setTimeout });
 */
export async function selectInBulk<Action extends string, Filter>(
	client: BulkClient<Action, Filter>,
	request: NoInfer<BulkRequest<Action, Filter>>,
	place: Selection = {},
): Promise<BulkSelection> {
	const found = new Map<string, Map<string, SelectedItem>>();
	const failures = new Map<string, AdminFailure>();
	let isComplete = true;
	let total = 0;
	for await (const page of pages((options) => client.select(request, options), place)) {
		for (const { service, ...item } of page.items) {
			// Two processes with embedded databases may list the same item, and each batch goes to both.
			const own = found.get(service) ?? new Map<string, SelectedItem>();
			found.set(service, own.set(`${item.shard} ${item.createdAtMs} ${item.id}`, item));
		}
		for (const one of page.failures) failures.set(placeKey(one), one);
		isComplete &&= page.isComplete;
		total = found.values().reduce((sum, { size }) => sum + size, 0);
		if (total > adminLimits.bulkItems) throw tooMany();
	}
	return {
		total,
		items: new Map(found.entries().map(([service, own]) => [service, [...own.values()]])),
		failures: [...failures.values()],
		isComplete,
		apply: async (service, selected) => {
			// Another shard may have an item with the same id, which has not matched.
			const to = { ...place, service, shard: selected[0]?.shard };
			const items = selected.map(({ shard: _, ...item }) => item);
			return resultOf(await client.apply({ ...request, items }, to), service);
		},
	};
}

function tooMany(): FlotillaError {
	const message = `More than ${adminLimits.bulkItems} items match. Nothing was changed. Narrow the filter, for example by time.`;
	return new FlotillaError('FLOTILLA_INPUT_INVALID', message);
}

/**
 * Changes the selected items at a pace, in transactions of at most 100. It waits for 30 s for a service that is unavailable.
 *
 * @returns The progress at the end, or when `signal` has stopped it.
 * @throws {FlotillaError} The error of a batch; its `effect` is that of this batch. Earlier batches stay in effect.
 * @throws {TypeError} `perSecond` is invalid. Nothing was changed.
 */
export async function applyInBulk(
	selection: BulkSelection,
	options: BulkOptions,
): Promise<BulkProgress> {
	const { perSecond, sleep, signal, onProgress } = options;
	if (!(Number.isInteger(perSecond) && perSecond >= 1)) {
		throw new TypeError(`perSecond is ${perSecond}, but must be a whole number from 1.`);
	}
	let progress = { total: selection.total, changed: 0, skipped: 0, stillFailed: 0 };
	let nextTurn: Promise<unknown> | undefined;
	for (const { service, items } of batchesOf(selection, perSecond)) {
		await nextTurn;
		if (signal?.aborted) break;
		// The batch runs within its share of time. A slow one is not made up for, so no burst follows it.
		nextTurn = sleep((1_000 * items.length) / perSecond);
		const { changed, stillFailed } = await patiently(
			() => selection.apply(service, items),
			options,
		);
		progress = {
			total: progress.total,
			changed: progress.changed + changed,
			skipped: progress.skipped + Math.max(0, items.length - changed - stillFailed),
			stillFailed: progress.stillFailed + stillFailed,
		};
		onProgress?.(progress);
	}
	return progress;
}

/** A batch holds the items of a tenth of a second, so that the load is even. */
function* batchesOf(selection: BulkSelection, perSecond: number) {
	const size = Math.min(Math.ceil(perSecond / 10), adminLimits.bulkBatchSize);
	for (const [service, all] of selection.items) {
		for (const items of Map.groupBy(all, ({ shard }) => shard).values()) {
			for (let first = 0; first < items.length; first += size)
				yield { service, items: items.slice(first, first + size) };
		}
	}
}

/** Repeats a batch only while it certainly has changed nothing. */
async function patiently(
	apply: () => Promise<BulkResult>,
	{ sleep, signal }: BulkOptions,
): Promise<BulkResult> {
	for (let attempt = 1; ; attempt++) {
		try {
			return await apply();
		} catch (error) {
			if (!isOutage(error) || attempt >= adminLimits.bulkAttempts || signal?.aborted) throw error;
			await sleep(1_000);
		}
	}
}

/** @throws {FlotillaError} The batch has not reached every database of the service. */
function resultOf(page: AdminPage<BulkResult>, service: string): BulkResult {
	const { items, isComplete, failures } = page;
	const failure = failures.find(({ services }) => items.length === 0 || services.includes(service));
	if (!isComplete && failure !== undefined) {
		throw errorOf(items.length === 0 ? failure : { ...failure, effect: 'unknown' });
	}
	return {
		changed: items.reduce((sum, { changed }) => sum + changed, 0),
		stillFailed: items.reduce((sum, { stillFailed }) => sum + stillFailed, 0),
	};
}

function isOutage(error: unknown): boolean {
	if (!isFlotillaError(error) || error.effect !== 'none' || !isErrorCode(error.code)) return false;
	return [429, 503, 504].includes(errorTable[error.code].status);
}
