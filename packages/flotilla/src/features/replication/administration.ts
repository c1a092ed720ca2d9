import { type Administration, administer } from '../../admin/administer.ts';
import { ReplicationAdmin } from './admin-contract.ts';
import type { Roster } from './roster.ts';

interface AdministeredMember {
	readonly member: string;
	readonly protocol: string;
	readonly roster: Roster;
}

/** Implements `ReplicationAdmin`. */
export function administerReplication({
	member,
	protocol,
	roster,
}: AdministeredMember): Administration {
	return administer(ReplicationAdmin, {
		queries: { status: async () => ({ member, protocol, ...(await roster.describe()) }) },
	});
}
