import { FlotillaError } from '../../errors/flotilla-error.ts';
import { rejectUnknownOptions } from '../../errors/unknown-options.ts';
import type { DatabaseGroup } from '../../service/database-group.ts';
import { checkMembers } from '../consensus/member-list.ts';
import { Member, transportOfMember } from './member.ts';
import type { MemberOptions, ReplicatedOptions } from './options.ts';

/** A group and its checked options, for `databases` of `run()`. */
export interface Replicated extends MemberOptions, DatabaseGroup {}

/**
 * Keeps the SQLite databases of a process on all members of a group. A transaction is acknowledged once a majority has
 * synced it, so the loss of any minority loses nothing. `run()` waits for a majority; at the first start for all.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
 * @example
 * const members = { a: 'a.internal:7500', b: 'b.internal:7500', c: 'c.internal:7500' };
 * await run(shop, { dataDir, transport: { token }, databases: replicated({ member: 'a', members }) });
 */
export function replicated(options: ReplicatedOptions): Replicated {
	rejectUnknownOptions('replicated', options, {
		member: true,
		members: true,
		protocol: true,
		snapshotAfterEntries: true,
	});
	const { member, protocol = 'raft', snapshotAfterEntries: entries = 1 } = options;
	if (!member || !options.members) reject("Replicated databases need both 'member' and 'members'");
	const members =
		typeof options.members === 'string' ? parseMembers(options.members) : options.members;
	checkMembers({ member, members });
	if (protocol !== 'raft' && protocol !== 'paxos') {
		reject(`'protocol' is '${protocol}', but must be 'raft' or 'paxos'`);
	}
	if (!Number.isInteger(entries) || entries < 1 || entries > 100_000) {
		reject(`'snapshotAfterEntries' is ${entries}, but must be a whole number from 1 to 100000`);
	}
	const checked = { ...options, members, protocol };
	return {
		...checked,
		'~flotilla': 'database-group',
		transportOf: (given) => transportOfMember(checked, given),
		listen: (parts) => Member.listen(checked, parts),
	};
}

/** Reads `a=host:port,b=…`. @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export function parseMembers(list: string): Record<string, string> {
	const members = new Map<string, string>();
	for (const item of list.split(',')) {
		const [, name, address] = /^\s*([^=]+)=(\S+)\s*$/.exec(item) ?? [];
		if (!name || !address) reject(`'${item}' in 'members' must be NAME=HOST:PORT`);
		if (members.has(name)) reject(`'members' names ${name} twice`);
		members.set(name, address);
	}
	return Object.fromEntries(members);
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `${reason}.`);
}
