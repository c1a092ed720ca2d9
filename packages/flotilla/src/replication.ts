/**
 * SQLite databases that are replicated by Raft or Paxos: `run(app, { databases: replicated({ member, members }) })`.
 *
 * @module
 */

// For the tools of operators.
export {
	type GroupAccess,
	inspectMembers,
	type MemberReplacement,
	type MemberState,
	replaceMember,
} from './features/consensus/administration.ts';
export { catchUpMembers } from './features/replication/catch-up.ts';
export type { ReplicatedOptions } from './features/replication/options.ts';
export { parseMembers, type Replicated, replicated } from './features/replication/replicated.ts';
export { type SeedSource, seedMember } from './features/replication/seed-member.ts';
