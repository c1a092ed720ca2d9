// A log that has gone back in time uses its positions again. So a position counts only together with its epoch, as with the
// leader epochs of Kafka and the timelines of PostgreSQL.
//
// A process begins an epoch at the end of the log wherever it cannot prove that nothing was lost: at its start, and after
// each break of its `Continuity`. Names are never used twice. So an event that has replaced a lost one is in another epoch,
// and a log that has the same epoch at a position has the same events up to it.

/** The events after a position, up to the next epoch. */
export interface Epoch {
	readonly after: number;
	/** A number that grows along a log, `-`, and random digits. */
	readonly name: string;
}

/** The epoch of position 0, and of the events from before the first named one. */
export const firstEpoch = '';

/** A position that a reader has reached. */
export interface Mark {
	readonly position: number;
	/** `undefined` if a caller has named a bare position. */
	readonly epoch: string | undefined;
}

/** The bounds of a log, and the epochs of a part of it. */
export interface LogExtent {
	/** No event at this position or after it has been deleted. The oldest event may come later, after a gap. */
	readonly first: number;
	/** The newest position. */
	readonly head: number;
	/** The epochs of that part, in order. */
	readonly epochs: readonly Epoch[];
}

/** @param position Within the part. */
export function markAt({ epochs }: Pick<LogExtent, 'epochs'>, position: number): Mark {
	const epoch = epochs.findLast(({ after }) => after < position)?.name ?? firstEpoch;
	return { position, epoch };
}

/**
 * - `kept`: the log continues after the mark.
 * - `deleted`: retention has deleted events after it.
 * - `lost`: the log has gone back to before it.
 * - `beyond`: the log ends before it, and no epoch explains that.
 */
export type Standing = 'kept' | 'deleted' | 'lost' | 'beyond';

/** @param extent A part that begins at the mark. */
export function standingOf({ position, epoch }: Mark, extent: LogExtent): Standing {
	if (position + 1 < extent.first) return 'deleted';
	if (areDifferent(epoch, markAt(extent, position).epoch)) return 'lost';
	return position > extent.head ? 'beyond' : 'kept';
}

/** Whether nothing tells two marks apart. */
export function isSameMark(left: Mark, right: Mark): boolean {
	return left.position === right.position && !areDifferent(left.epoch, right.epoch);
}

/** Whether a reader at `cursor` has seen the event at `wanted`. A later position in an earlier epoch is a lost one. */
export function includes(cursor: Mark, wanted: Mark): boolean {
	if (cursor.position < wanted.position) return false;
	if (cursor.epoch === undefined || wanted.epoch === undefined) return true;
	return cursor.epoch === wanted.epoch || numberOf(cursor.epoch) > numberOf(wanted.epoch);
}

function numberOf(epoch: string): number {
	return Number(epoch.split('-')[0]);
}

function areDifferent(left: string | undefined, right: string | undefined): boolean {
	return left !== undefined && right !== undefined && left !== right;
}
