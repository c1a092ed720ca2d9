/**
 * Paxos for a single value: Lamport, "Paxos Made Simple" (2001), section 2. Read this file before
 * `paxos.ts`, which runs the same two phases for every slot of a log.
 *
 * A value is *chosen* once a majority has accepted it in one ballot. The invariant (P2b): every
 * higher ballot then proposes the same value. It holds because a proposer first asks a majority,
 * which shares an acceptor with the majority that chose. That acceptor accepted before it promised,
 * or it would have rejected the vote. So it reports the value, and by induction so does any higher vote.
 *
 * @module
 */
import type { Member } from '../core/core.ts';

/** Numbers an attempt. A member never uses a round twice, not even after a restart. */
export interface Ballot {
	readonly round: number;
	readonly member: Member;
}

/** A value in a ballot: proposed by the ballot's member, and perhaps accepted. */
export interface Vote<V> {
	readonly ballot: Ballot;
	readonly value: V;
}

/** The state of an acceptor, at first `{}`. It is also the reply, and must be durable before. */
export interface Acceptor<V> {
	readonly promised?: Ballot;
	readonly accepted?: Vote<V>;
}

/** Orders ballots by round, then by member: negative if `one` is lower, 0 if they are the same. */
export function compare(one: Ballot, other: Ballot): number {
	if (one.round !== other.round || one.member === other.member) return one.round - other.round;
	return one.member < other.member ? -1 : 1;
}

/** Returns the vote with the higher ballot. */
export function higher<V>(known: Vote<V> | undefined, vote: Vote<V>): Vote<V> {
	return known !== undefined && compare(known.ballot, vote.ballot) > 0 ? known : vote;
}

/** Phase 1b: promises to accept nothing below `ballot`. Returns `undefined` to reject it. */
export function promise<V>(acceptor: Acceptor<V>, ballot: Ballot): Acceptor<V> | undefined {
	if (acceptor.promised && compare(ballot, acceptor.promised) < 0) return undefined;
	return { ...acceptor, promised: ballot };
}

/**
 * Phase 2a: returns the value that a ballot must propose, given the promises of a majority. It is
 * the proposer's `own` only if none of them has accepted anything. Call it once for a ballot.
 */
export function pick<V>(promises: readonly Acceptor<V>[], own: V): V {
	const votes = promises.flatMap(({ accepted }) => accepted ?? []);
	return votes.length === 0 ? own : votes.reduce(higher).value;
}

/** Phase 2b: accepts a vote, which is a promise too. Returns `undefined` to reject it. */
export function accept<V>(acceptor: Acceptor<V>, vote: Vote<V>): Acceptor<V> | undefined {
	const promised = promise(acceptor, vote.ballot);
	return promised && { ...promised, accepted: vote };
}

/** Returns the vote that is chosen, if the replies of different ones of `size` acceptors show one. */
export function learn<V>(replies: readonly Acceptor<V>[], size: number): Vote<V> | undefined {
	const votes = replies.flatMap(({ accepted }) => accepted ?? []);
	return votes.find(
		({ ballot }) => 2 * votes.filter((vote) => compare(vote.ballot, ballot) === 0).length > size,
	);
}
