import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Acceptor, accept, learn, pick, promise } from './single-decree.ts';

const BALLOTS = [
	{ round: 1, member: 'a' },
	{ round: 1, member: 'b' },
	{ round: 2, member: 'a' },
];

/** An acceptor with every reply that it has sent, by the place of the ballot. */
interface Seat {
	readonly state: Acceptor<number>;
	readonly promises: Readonly<Record<number, Acceptor<number>>>;
	readonly votes: Readonly<Record<number, Acceptor<number>>>;
}

interface World {
	readonly seats: readonly Seat[];
	readonly proposed: Readonly<Record<number, number>>;
}

/** Any message that was ever sent may arrive next, which covers loss, repeats and all orders. */
function* successors({ seats, proposed }: World, choose: typeof pick): Iterable<World> {
	for (const [place, ballot] of BALLOTS.entries()) {
		const value = proposed[place];
		for (const [at, seat] of seats.entries()) {
			const state = promise(seat.state, ballot);
			if (state) {
				const promises = value === undefined ? { ...seat.promises, [place]: state } : seat.promises;
				yield { proposed, seats: seats.with(at, { ...seat, state, promises }) };
			}
			const voted = value !== undefined && accept(seat.state, { ballot, value });
			if (voted) {
				const votes = { ...seat.votes, [place]: voted };
				yield { proposed, seats: seats.with(at, { ...seat, state: voted, votes }) };
			}
			const majority = seats.toSpliced(at, 1).flatMap(({ promises }) => promises[place] ?? []);
			if (value === undefined && majority.length === 2) {
				yield { seats, proposed: { ...proposed, [place]: choose(majority, place) } };
			}
		}
	}
}

/** Visits all states, up to the order of acceptors. Returns the most values chosen in one. */
function mostChosen(choose: typeof pick): number {
	const seat = { state: {}, promises: {}, votes: {} };
	const worlds = new Map<string, World>([['', { seats: [seat, seat, seat], proposed: {} }]]);
	let most = 0;
	for (const world of worlds.values()) {
		const chosen = BALLOTS.flatMap((_, place) => {
			const replies = world.seats.flatMap(({ votes }) => votes[place] ?? []);
			return learn(replies, 3)?.value ?? [];
		});
		most = Math.max(most, new Set(chosen).size);
		if (most > 1) break;
		for (const next of successors(world, choose)) {
			const parts = [next.proposed, ...next.seats].map((part) => JSON.stringify(part));
			worlds.set(parts.sort().join(), next);
		}
	}
	return most;
}

test('three ballots at three acceptors choose one value in every order of messages', () => {
	assert.equal(mostChosen(pick), 1);
});

test('the same search finds two values if a proposer takes any vote instead of the highest', () => {
	const first: typeof pick = (promises, own) =>
		promises.find(({ accepted }) => accepted)?.accepted?.value ?? own;
	assert.equal(mostChosen(first), 2);
});
