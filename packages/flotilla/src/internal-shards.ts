// The parts of shards that commands and the simulator use.

export { tenantColumnOf } from './features/shards/model/table-rules.ts';
export { abortMove, checkMove, type MoveParts, moveTenant } from './features/shards/move/move.ts';
export type { MoveProgress, MoveStep } from './features/shards/move/progress.ts';
export { readMap, readPlacement, type ShardMap } from './features/shards/store/map.ts';
export { openShard } from './features/shards/store/open-shard.ts';
export { literal, quoted, text, tupleOf } from './features/shards/store/sql-text.ts';
export { onOwnShard, shardNumbers } from './run/shard-options.ts';
export type { Sharding } from './service/sharding.ts';
