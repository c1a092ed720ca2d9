// The life of a move. No table stores its state: that follows from the tenant's gate on each of the two shards.
//
//   planned ──> fenced ──> packed ──> arrived ──> (the map has the new shard, and the source is clean)
//      │          │          │
//      └──────────┴──────────┴──────> aborted ──> (the source has its work back, and serves the tenant)
//
// One row on the target decides between `arrived` and `aborted`. Each step compares the version of the move with that of a
// gate, so it takes effect once, however many movers repeat it and however late.

/** A move as the home shard records it. */
export interface Move {
	readonly tenant: string;
	readonly source: number;
	readonly target: number;
	/** Even, and higher than that of all earlier moves. A gate that the move opens again gets the next odd number. */
	readonly version: number;
}

/** `packed` is closed, and the tenant's jobs and sagas are out of their queues. */
export type GateState = 'open' | 'closed' | 'packed';

/** A row that a transaction locks, and that must be `open` for it to commit. */
export interface Gate {
	readonly state: GateState;
	readonly version: number;
}

export type MoveState = 'planned' | 'fenced' | 'packed' | 'arrived' | 'aborted' | 'superseded';

/** @param gates Those of the tenant; `undefined` on a shard that has never seen it. */
export function stateOfMove(
	{ version }: Move,
	{ source, target }: Readonly<Record<'source' | 'target', Gate | undefined>>,
): MoveState {
	if (target !== undefined && target.version > version) return 'superseded';
	if (target?.version === version) return target.state === 'open' ? 'arrived' : 'aborted';
	if (source?.version !== version) return 'planned';
	return source.state === 'packed' ? 'packed' : 'fenced';
}
