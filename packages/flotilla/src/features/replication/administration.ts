import { type Administration, administer } from '../../admin/administer.ts';
import { isFlotillaError } from '../../errors/flotilla-error.ts';
import { type GroupAccess, inspectMembers, replaceMember } from '../consensus/administration.ts';
import { MembersAdmin, ReplicationAdmin } from './admin-contract.ts';
import type { Group } from './group.ts';
import type { Roster } from './roster.ts';

interface AdministeredMember {
	readonly member: string;
	readonly protocol: string;
	readonly group: Group;
	readonly roster: Roster;
	/** Returns the credentials of this process, and the members that it knows now. */
	readonly access: () => GroupAccess;
}

/** How long one call of `replace` waits before it reports its progress. */
const REPLACE_STEP_MS = 5_000;

/** Implements `ReplicationAdmin` and `MembersAdmin`. */
export function administerReplication({
	member,
	protocol,
	group,
	roster,
	access,
}: AdministeredMember): readonly Administration[] {
	return [
		administer(ReplicationAdmin, {
			queries: {
				status: async () => ({ member, protocol, ...(await roster.describe()) }),
				position: async ({ entries = {} }) => {
					await group.current();
					return group.stores.positionOf(entries);
				},
			},
		}),
		administer(MembersAdmin, {
			queries: {
				list: async (_, page) => page.slice(await inspectMembers(access()), ({ name }) => [name]),
			},
			commands: {
				replace: async ({ address, ...change }) => {
					const known = access();
					const members = {
						...known.members,
						...(address !== undefined && { [change.by]: address }),
					};
					let waitsFor: string | undefined;
					const waits = (reason: string): void => {
						waitsFor = reason;
					};
					try {
						await replaceMember(
							{ ...known, members },
							{ ...change, timeoutMs: REPLACE_STEP_MS, waits },
						);
						return {};
					} catch (error) {
						if (isFlotillaError(error, 'FLOTILLA_DEADLINE_EXCEEDED') && waitsFor)
							return { waitsFor };
						throw error;
					}
				},
			},
		}),
	];
}
