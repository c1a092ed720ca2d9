import type { Member } from '../core/core.ts';

/** The first vote of each member on one question. A liar can neither vote twice nor fill memory. */
export class Tally<V extends { readonly digest: string } = { readonly digest: string }> {
	readonly #votes: (V & { readonly member: Member })[] = [];

	has(voter: Member): boolean {
		return this.#votes.some(({ member }) => member === voter);
	}

	add(member: Member, vote: V): void {
		if (!this.has(member)) this.#votes.push({ ...vote, member });
	}

	votesFor(digest: string): readonly (V & { readonly member: Member })[] {
		return this.#votes.filter((vote) => vote.digest === digest);
	}
}

/** Removes the entries of all sequence numbers up to `last`. */
export function dropUpTo(bySequence: Map<number, unknown>, last: number): void {
	for (const sequence of bySequence.keys()) if (sequence <= last) bySequence.delete(sequence);
}
