import type { Member } from '../core/core.ts';
import { limits } from '../limits.ts';
import type { Change, Membership } from './protocol.ts';

export function membersOf({ voters, learners }: Membership): readonly Member[] {
	return [...voters, ...learners];
}

/** Whether `members` include a majority of the voters. */
export function isMajority({ voters }: Membership, members: ReadonlySet<Member>): boolean {
	return 2 * voters.filter((voter) => members.has(voter)).length > voters.length;
}

/** Returns the highest number that a majority of the voters has reached. */
export function reachedByMajority(
	{ voters }: Membership,
	numberOf: (voter: Member) => number,
): number {
	const numbers = voters.map(numberOf);
	let highest = 0;
	for (const number of numbers) {
		let count = 0;
		for (const other of numbers) if (other >= number) count++;
		if (2 * count > numbers.length) highest = Math.max(highest, number);
	}
	return highest;
}

/** Returns `undefined` if the change changes nothing, or leaves no voter or too many members. */
export function changed(membership: Membership, { kind, member }: Change): Membership | undefined {
	const members = membersOf(membership);
	if (kind === 'add') {
		if (member === '' || members.includes(member) || members.length >= limits.members) return;
		return { voters: membership.voters, learners: [...membership.learners, member] };
	}
	const voters = without(membership.voters, member);
	if (!members.includes(member) || voters.length === 0) return;
	return { voters, learners: without(membership.learners, member) };
}

export function promoted({ voters, learners }: Membership, learner: Member): Membership {
	return { voters: [...voters, learner], learners: without(learners, learner) };
}

function without(members: readonly Member[], member: Member): readonly Member[] {
	return members.filter((other) => other !== member);
}
