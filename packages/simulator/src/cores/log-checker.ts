import type { Decided, Position, Proposal } from '@flotilla/protocols';
import type { CoreWorld } from './world.ts';

/** Checks the invariants of a replicated log. It sees all members, but only their interface. */
export class LogChecker {
	/** The last position that any member has decided. */
	latest: Position;
	readonly #world: CoreWorld;
	readonly #decided: Decided[] = [];
	/** `copies` counts the inputs with this id that were neither rejected nor decided. */
	readonly #proposals = new Map<string, { readonly base: string; copies: number }>();
	readonly #effective = new Set<string>();
	readonly #leaders = new Map<string, string>();

	constructor(world: CoreWorld, founders: readonly string[]) {
		this.#world = world;
		this.latest = { index: 0, term: 0, head: '', membership: { voters: founders, learners: [] } };
	}

	hasTakenEffect(id: string): boolean {
		return this.#effective.has(id);
	}

	proposed({ id, base }: Proposal): void {
		this.#proposals.set(id, { base, copies: (this.#proposals.get(id)?.copies ?? 0) + 1 });
	}

	/** One input with this id was rejected or decided. */
	ended(id: string): void {
		const proposal = this.#proposals.get(id);
		if (proposal === undefined || --proposal.copies >= 0) return;
		this.#world.fail('a rejected proposal is never decided', `${id} ended once too often`);
	}

	/** @param reign Raft's term, or Paxos's ballot. @param process A member between two restarts. */
	leads(reign: string, process: string): void {
		const known = this.#leaders.get(reign) ?? process;
		this.#leaders.set(reign, process);
		if (known === process) return;
		this.#world.fail('a term has one leader', `${known} and ${process} both lead ${reign}`);
	}

	/** @param appliedIndex The index of the entry that the member has decided before. */
	decided(member: string, appliedIndex: number, decided: Decided): void {
		const { index } = decided.position;
		if (index !== appliedIndex + 1) {
			this.#world.fail('entries come in order', `${member} got ${index} after ${appliedIndex}`);
		}
		const known = this.#decided[index - 1];
		if (known === undefined) this.#extend(decided);
		else if (known.id !== decided.id || !isSame(known.position, decided.position)) {
			const message = `${member} decided '${decided.id}' at ${index}, another '${known.id}'`;
			this.#world.fail('all members decide the same', message);
		}
	}

	restored(member: string, position: Position): void {
		const known = this.#decided[position.index - 1];
		if (known !== undefined && isSame(known.position, position)) return;
		this.#world.fail('a snapshot equals the log', `${member} differs at ${position.index}`);
	}

	#extend(decided: Decided): void {
		const { id, data, position } = decided;
		const world = this.#world;
		const proposal = this.#proposals.get(id);
		if ((data !== undefined) !== (proposal?.base === this.latest.head)) {
			const message = `${id} was made on '${proposal?.base}' and follows '${this.latest.head}'`;
			world.fail('a proposal counts exactly behind its base', message);
		}
		this.ended(id);
		if (data !== undefined) this.#effective.add(id);
		if (proposal !== undefined) world.count(data ? 'writes' : 'ignored proposals');
		if (position.membership !== this.latest.membership) this.#checkVoters(position);
		this.#decided.push(decided);
		this.latest = position;
	}

	#checkVoters({ membership: { voters } }: Position): void {
		const before = this.latest.membership.voters;
		const { size } = new Set(before).symmetricDifference(new Set(voters));
		if (size > 1) this.#world.fail('voters change one at a time', `${before} became ${voters}`);
		if (size === 1) this.#world.count(voters.length > before.length ? 'promotions' : 'removals');
	}
}

/** Leaves out the term: members of Paxos may learn one value from different ballots. */
function isSame(one: Position, other: Position): boolean {
	const { voters, learners } = other.membership;
	return (
		one.head === other.head &&
		isEqual(one.membership.voters, voters) &&
		isEqual(one.membership.learners, learners)
	);
}

function isEqual(one: readonly string[], other: readonly string[]): boolean {
	return one.length === other.length && one.every((member, at) => member === other[at]);
}
