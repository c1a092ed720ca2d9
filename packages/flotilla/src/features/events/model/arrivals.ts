// Each shard has its own log. When a tenant arrives, its new shard appends a marker with the end of the old shard's log. A reader
// of all logs passes the marker only once it has read that far, so each of the tenant's keys keeps its order.

/** The address of a marker. No subscription matches it. */
export const arrivalAddress = 'flotilla/arrival';

/** A marker in a log. */
export interface Arrival {
	readonly position: number;
	/** The shard that the tenant has left. */
	readonly shard: number;
	/** The tenant's events in the log of that shard end at this position at the latest. */
	readonly end: number;
}

interface Part<Event> {
	readonly events: readonly Event[];
	readonly until: number;
	readonly arrivals?: readonly Arrival[] | undefined;
}

/**
 * Ends a part of a log before the first marker that its reader may not pass yet. Returns the same object if there is none.
 *
 * @param cursorOf The position up to which the reader has got the events of a shard.
 */
export function beforeArrivals<Read extends Part<{ readonly position: number }>>(
	part: Read,
	cursorOf: (shard: number) => number,
): Read {
	const marker = part.arrivals?.find(
		({ position, shard, end }) => position <= part.until && cursorOf(shard) < end,
	);
	if (marker === undefined) return part;
	const events = part.events.filter(({ position }) => position < marker.position);
	return { ...part, events, until: marker.position - 1 };
}
