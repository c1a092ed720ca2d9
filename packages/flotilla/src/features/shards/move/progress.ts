/**
 * The steps of a move in their order. The tenant is paused from `fence` until `switch` has ended.
 *
 * - `plan`: the home shard records the move.
 * - `hold`: schedules stop on both shards.
 * - `fence`: the source stops serving the tenant.
 * - `pack`: its jobs and sagas leave their queues.
 * - `copy`: one transaction brings everything to the target, which then serves the tenant.
 * - `switch`: the map gets the new shard.
 * - `clean`: the source deletes its copy.
 * - `release`: schedules go on.
 */
export type MoveStep = 'plan' | 'hold' | 'fence' | 'pack' | 'copy' | 'switch' | 'clean' | 'release';

/** Reported before each step, and after each page of `copy`. */
export interface MoveProgress {
	readonly step: MoveStep;
	readonly copiedRows: number;
	/** An estimate, which grows when jobs, sagas and waiting events turn up. */
	readonly expectedRows: number;
}
