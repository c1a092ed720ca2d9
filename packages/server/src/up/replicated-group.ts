import { FlotillaError, isFlotillaError } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { parseMembers } from 'flotilla/internal/replication';
import { replicated } from 'flotilla/replication';
import type { Address } from 'flotilla/run';
import { addressOf } from '../config/address.ts';
import type { Settings } from '../config/config.ts';
import type { OpenProject } from '../project/open-project.ts';
import { checkMembers, groupOf } from '../project/process-groups.ts';
import { UsageError } from '../usage-error.ts';
import type { Planned } from './plan.ts';

/**
 * Plans one process with the whole app for each of `members`.
 *
 * @throws {UsageError} The configuration describes one member, or other processes.
 */
export function planMembers(
	{ app, settings, groups = [], reject }: Omit<OpenProject, 'project'>,
	instances: string | undefined,
): readonly Planned[] {
	const { member, members, protocol } = settings;
	if (member !== undefined || members === undefined) {
		throw new UsageError(
			"`flotilla up` starts all members of a group. Set 'members' without 'member' and 'databases', or start one with `flotilla run --member`.",
		);
	}
	if (instances !== undefined) {
		throw new UsageError('Each member runs one instance of every service. Remove --instances.');
	}
	const names = Object.keys(parseMembers(members));
	// Rejects a wrong list, and opens nothing.
	replicated({ member: names[0] ?? '', members, protocol });
	for (const group of groups) {
		checkMembers(group, reject);
		if (group.max !== names.length)
			reject([group.name, 'instances'], `'members' has ${names.length} members.`);
	}
	const group = groupOf(app, 'app', { instances: names.length });
	return names.map((name) => ({ name, group, isSpare: false, isMember: true }));
}

/** @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_CONFIGURATION`: a member cannot listen on this machine. */
export async function checkMemberAddresses({ members = '' }: Settings): Promise<void> {
	const { network } = nodeHost();
	for (const [name, address] of Object.entries(parseMembers(members))) {
		try {
			const listener = await network.listen(addressOf(address) as Address, () => {});
			await listener.close();
		} catch (cause) {
			if (isFlotillaError(cause, 'FLOTILLA_ADDRESS_IN_USE')) throw cause;
			const message = `The member ${name} cannot listen at ${address} on this machine, so nothing was started. On several machines, start each with \`flotilla run --member\`.`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
		}
	}
}
