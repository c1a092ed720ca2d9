import type { Store } from '../queries.ts';
import { StoreThread } from './store-thread.ts';

/** The store of a collector. */
export interface StoreOptions {
	/** The directory of the collector: `telemetry` in a data directory. */
	readonly directory: string;
	/** Whether it only reads, which works while the collector runs. */
	readonly readOnly?: boolean;
}

/**
 * Opens kept telemetry without a port.
 *
 * @throws {FlotillaError} `FLOTILLA_LOCKED`: a collector writes it. `FLOTILLA_CONFIGURATION`: there is nothing to read.
 */
export async function openStore(options: StoreOptions): Promise<Store & AsyncDisposable> {
	const thread = await StoreThread.open(options);
	return { ...thread.store, [Symbol.asyncDispose]: () => thread[Symbol.asyncDispose]() };
}
