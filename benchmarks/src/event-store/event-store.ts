import type { Scratch } from '../load/scratch.ts';

/** The data of every event. */
export interface Line {
	readonly orderId: string;
	readonly n: number;
	readonly sku: string;
	readonly note: string;
}

export interface Appender {
	/** Appends events to the stream of their order. Resolves when they are on the disk. */
	append(lines: readonly Line[]): Promise<unknown>;
	/** Counts the stored events in the database. */
	count(): Promise<number>;
	close(): Promise<void>;
}

export interface EventStore extends Appender {
	/** Hands over all events, old ones and then new ones, until `handle` returns `true` or the store closes. */
	follow(handle: (line: Line) => boolean): Promise<void>;
	/** Builds a projection with the number of events of each product from nothing. Returns the sum of these numbers. */
	rebuild(): Promise<number>;
}

export interface StoreOptions extends Scratch {
	/** `commands` load their stream before they append. `replays` and `projections` read old events as fast as they can. */
	readonly use: 'appends' | 'commands' | 'replays' | 'projections';
}

/** The exports of a system's module. */
export interface StoreModule {
	open(options: StoreOptions): Promise<EventStore>;
}

/** The events of order number `order`. Their `n` are unique among orders of the same size. */
export function linesOf(order: number, size: number): readonly Line[] {
	return Array.from({ length: size }, (_, index) => {
		const n = order * size + index;
		return { orderId: `o${order}`, n, sku: `sku-${n % 100}`, note: 'Please leave it at the door.' };
	});
}
