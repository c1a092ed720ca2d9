import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
	mayJoin,
	type Outcome,
	outcomeFor,
	participantsToNotify,
	type Vote,
	verdictOf,
	withVote,
} from './protocol.ts';

/** A state of the whole world: one transaction of two participants. */
interface World {
	readonly votes: Readonly<Record<string, Vote>>;
	/** Whether the process of the coordinator still works on the transaction. */
	readonly isInFlight: boolean;
	/** The deciding row. */
	readonly row: Outcome | undefined;
	readonly databases: Readonly<Record<string, 'idle' | 'rejected' | 'prepared' | Outcome>>;
}

const names = ['euros', 'dollars'] as const;

const start: World = {
	votes: { euros: 'asked', dollars: 'asked' },
	isInFlight: true,
	row: undefined,
	databases: { euros: 'idle', dollars: 'idle' },
};

/** Every world that one step can lead to: messages may be late or lost, and the coordinator may crash. */
function stepsFrom(world: World): readonly World[] {
	const { votes, isInFlight, row, databases } = world;
	const next: World[] = [];
	const verdict = verdictOf(votes);
	if (isInFlight) next.push({ ...world, isInFlight: false });
	if (isInFlight && verdict === 'commit' && row === undefined)
		next.push({ ...world, row: 'commit' });
	for (const name of names) {
		const state = databases[name];
		const become = (to: 'rejected' | 'prepared' | Outcome) => ({ ...databases, [name]: to });
		const vote = (to: Vote) => ({ ...world, votes: withVote(votes, name, to) });
		if (state === 'idle') {
			next.push(
				{ ...world, databases: become('prepared') },
				{ ...world, databases: become('rejected') },
			);
		}
		if (isInFlight && votes[name] === 'asked') {
			next.push(vote('unknown'));
			if (state === 'prepared' || state === 'rejected') next.push(vote(state));
			if (state === 'rejected') next.push(vote('failed'));
		}
		if (state !== 'prepared') continue;
		// The coordinator sends its decision: an abort as soon as it is certain, a commit from the row.
		const decided = row ?? (verdict === 'abort' ? 'abort' : undefined);
		if (isInFlight && decided !== undefined && participantsToNotify(votes).includes(name)) {
			next.push({ ...world, databases: become(decided) });
		}
		const outcome = outcomeFor({ stored: row, isInFlight });
		if (outcome === 'recover') next.push({ ...world, row: 'abort' });
		else if (outcome !== 'undecided') next.push({ ...world, databases: become(outcome) });
	}
	return next;
}

test('in every order of steps, crashes and losses, all databases agree, and none stays in doubt', () => {
	const seen = new Map([[JSON.stringify(start), start]]);
	const ends = new Set<string>();
	for (const world of seen.values()) {
		const states = Object.values(world.databases);
		const text = JSON.stringify(world);
		assert.ok(!(states.includes('commit') && states.includes('abort')), text);
		assert.ok(!states.includes('commit') || world.row === 'commit', text);
		for (const name of world.row === 'commit' ? names : []) {
			const isMissing = ['idle', 'rejected'].includes(world.databases[name] ?? '');
			assert.ok(!isMissing || world.votes[name] === 'rejected', text);
		}
		const next = stepsFrom(world);
		if (next.length === 0) {
			assert.ok(!states.includes('prepared'), text);
			ends.add(states.join());
		}
		for (const one of next) seen.set(JSON.stringify(one), one);
	}
	assert.ok(seen.size > 100, `${seen.size} worlds`);
	assert.deepEqual([...ends].sort(), [
		'abort,abort',
		'abort,rejected',
		'commit,commit',
		'commit,rejected',
		'rejected,abort',
		'rejected,commit',
		'rejected,rejected',
	]);
});

test('a participant whose vote is unknown dooms the transaction, whatever it responds later', () => {
	const votes = withVote(
		withVote({ dollars: 'prepared' }, 'euros', 'unknown'),
		'euros',
		'prepared',
	);
	assert.deepEqual(
		[verdictOf(votes), participantsToNotify(votes)],
		['abort', ['dollars', 'euros']],
	);
});

test('a participant that failed without an effect dooms the transaction, and needs no abort', () => {
	const votes = withVote({ dollars: 'prepared' }, 'euros', 'failed');
	assert.deepEqual([verdictOf(votes), participantsToNotify(votes)], ['abort', ['dollars']]);
});

test('a service takes part with one command, and again after it has rejected', () => {
	assert.ok(mayJoin({}, 'euros'));
	assert.ok(mayJoin({ euros: 'rejected' }, 'euros'));
	for (const vote of ['asked', 'prepared', 'failed', 'unknown'] as const)
		assert.ok(!mayJoin({ euros: vote }, 'euros'));
});
