/**
 * SQLite databases that are replicated by Raft or Paxos: `run(app, { databases: replicated({ member, members }) })`.
 *
 * @module
 */

export type { ReplicatedOptions } from './features/replication/options.ts';
export { type Replicated, replicated } from './features/replication/replicated.ts';
