import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../admin/contract.ts';
import { NoInput, objectOf, type SchemaOf } from '../../admin/schemas.ts';
import type { MemberState } from '../consensus/administration.ts';

/** The group of replicated databases, as one member sees it. */
export interface GroupStatus {
	/** The member that reports. */
	readonly member: string;
	readonly protocol: string;
	readonly term: number;
	readonly leader: string | null;
	/** The index of the last decided entry. */
	readonly decided: number;
	readonly members: readonly {
		readonly name: string;
		readonly address: string;
		readonly role: string;
		/** The number of entries that it has yet to apply; `null` if it does not respond. */
		readonly behind: number | null;
	}[];
}

/** The schema of a `GroupStatus`. */
export const GroupStatus: SchemaOf<GroupStatus> = objectOf<GroupStatus>({
	member: z.string(),
	protocol: z.string(),
	term: z.number(),
	leader: z.string().nullable(),
	decided: z.number(),
	members: z.array(
		z.object({
			name: z.string(),
			address: z.string(),
			role: z.string(),
			behind: z.number().nullable(),
		}),
	),
});

/** The databases of a member that has every acknowledged write. */
export interface MemberPosition {
	/** The index of the last entry of the log that has changed each database. */
	readonly entries: Readonly<Record<string, number>>;
	/** Whether the entries in the request are known to be those of one position of the log. */
	readonly isOneMoment: boolean;
}

const Entries = z.record(z.string(), z.number());

/** The admin operations for replicated databases. */
export const ReplicationAdmin: AdminContract<{
	scope: 'process';
	queries: {
		status: AdminOperation<NoInput, GroupStatus>;
		position: AdminOperation<{ entries?: Record<string, number> | undefined }, MemberPosition>;
	};
}> = adminContract('replication', {
	scope: 'process',
	queries: {
		status: {
			description: 'Show the leader and the lag of all members, as each member sees them.',
			input: NoInput,
			output: GroupStatus,
		},
		position: {
			description:
				'Catch up with a majority, and show the last entry of each database. Backups use it.',
			input: z.object({
				entries: Entries.optional().describe('The entries that a backup has read.'),
			}),
			output: objectOf<MemberPosition>({ entries: Entries, isOneMoment: z.boolean() }),
			timeoutMs: 60_000,
		},
	},
});

/** The admin operations behind `flotilla members --address`. */
export const MembersAdmin: AdminContract<{
	scope: 'app';
	queries: { list: AdminOperation<NoInput, MemberState> };
	commands: {
		replace: AdminOperation<
			{ member: string; by: string; address?: string | undefined },
			{ waitsFor?: string | undefined }
		>;
	};
}> = adminContract('members', {
	scope: 'app',
	queries: {
		list: {
			description: 'List the members of the replicated databases, with their roles and lag.',
			input: NoInput,
			output: objectOf<MemberState>({
				name: z.string(),
				address: z.string(),
				role: z.enum(['leader', 'follower', 'learner', 'waiting', 'removed', 'unreachable']),
				term: z.number().optional(),
				appliedIndex: z.number().optional(),
				lagEntries: z.number().optional(),
				error: z.string().optional(),
			}),
			timeoutMs: 60_000,
		},
	},
	commands: {
		replace: {
			description: 'Replace a lost member. Repeat it until the result has no `waitsFor`.',
			input: z.object({
				member: z.string().describe('The name of the lost member.'),
				by: z.string().describe('The name of its successor.'),
				address: z.string().optional().describe('The HOST:PORT of the successor.'),
			}),
			output: z.object({ waitsFor: z.string().optional() }),
			timeoutMs: 60_000,
		},
	},
});
