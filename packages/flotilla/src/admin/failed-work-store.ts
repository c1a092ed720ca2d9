import { FlotillaError } from '../errors/flotilla-error.ts';
import type { FailedWork, WorkKind } from './failed-work.ts';
import type { Listing, Pager } from './page.ts';
import type { FailedWorkDetails } from './work-contract.ts';

/** Selects failed work within a store. */
export interface StoreFilter {
	readonly state?: FailedWork['state'] | undefined;
	/** 1 to 100. */
	readonly ids?: readonly string[] | undefined;
}

/** The failed work of one kind in one service. */
export interface FailedWorkStore {
	/** A retry must not change the sort key of an item. */
	list(filter: StoreFilter, page: Pager): Promise<Listing<FailedWork>>;
	details(id: string): Promise<Pick<FailedWorkDetails, 'payload' | 'traceId'>>;
	/**
	 * Makes work due now, resets its attempts, and wakes the instance that does it.
	 *
	 * @param ids At least one, in the order of `list`.
	 * @returns For each piece that remains failed, a sentence that says why.
	 */
	retry(ids: readonly string[]): Promise<readonly string[]>;
	/**
	 * @returns Whether the work was still there.
	 * @throws {FlotillaError} `FLOTILLA_WORK_STILL_FAILED`: this work cannot be discarded.
	 */
	discard(id: string): Promise<boolean>;
}

/** The part of `flotilla work` that one feature provides. */
export interface FailedWorkStores {
	readonly kind: WorkKind;
	/** By name of the service. */
	readonly stores: ReadonlyMap<string, FailedWorkStore>;
}

/** Creates a store for each service. */
export function failedWorkStores<T>(
	kind: WorkKind,
	services: ReadonlyMap<string, T>,
	storeOf: (value: T, service: string) => FailedWorkStore,
): FailedWorkStores {
	const stores = [...services].map(([name, value]) => [name, storeOf(value, name)] as const);
	return { kind, stores: new Map(stores) };
}

export function stillFailed(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_WORK_STILL_FAILED', reason);
}
