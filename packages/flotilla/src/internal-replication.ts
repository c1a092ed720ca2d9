// The internal names that load replication, which is optional.

export {
	type GroupAccess,
	inspectMembers,
	type MemberReplacement,
	type MemberState,
	replaceMember,
} from './features/consensus/administration.ts';
export { catchUpMembers } from './features/replication/catch-up.ts';
export { parseMembers } from './features/replication/replicated.ts';
export { type SeedSource, seedMember } from './features/replication/seed-member.ts';
