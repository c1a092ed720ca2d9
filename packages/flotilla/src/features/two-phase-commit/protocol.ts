/**
 * Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, "Transaction management in the R*
 * distributed database management system", 1986), as pure functions: no clock, no I/O.
 *
 * The participants prepare their changes. Then one row in the database of the coordinator decides: the first
 * one that is inserted for the transaction. The coordinator inserts `commit` after the last vote. A recovery
 * that finds no row inserts `abort`. Both obey the row that is there, so they cannot contradict each other.
 */

/** The end of a transaction, the same in all databases. */
export type Outcome = 'commit' | 'abort';

/** The state of a participant, as its coordinator knows it. */
export type Vote =
	/** The response is still missing. */
	| 'asked'
	/** It promises to commit or to abort, as the coordinator decides. */
	| 'prepared'
	/** It has changed nothing and never will: it responded with a declared error. */
	| 'rejected'
	/** It has changed nothing and never will, but the transaction must abort: it failed with `effect: 'none'`. */
	| 'failed'
	/** It may have prepared its changes, or may still do so. */
	| 'unknown';

/** The votes on one transaction, by participant. */
export type Votes = Readonly<Record<string, Vote>>;

/** Whether a service may be asked to take part: with one command at a time, as it has one transaction. */
export function mayJoin(votes: Votes, participant: string): boolean {
	return (votes[participant] ?? 'rejected') === 'rejected';
}

/** Adds a vote. An unknown one stays: whatever comes later, its participant may have prepared other changes. */
export function withVote(votes: Votes, participant: string, vote: Vote): Votes {
	return votes[participant] === 'unknown' ? votes : { ...votes, [participant]: vote };
}

/** The outcome that the votes allow; `undefined` while one is missing. */
export function verdictOf(votes: Votes): Outcome | undefined {
	const all = Object.values(votes);
	if (all.includes('asked')) return undefined;
	return all.includes('unknown') || all.includes('failed') ? 'abort' : 'commit';
}

/** The participants that may have prepared changes, so they must learn the outcome. */
export function participantsToNotify(votes: Votes): readonly string[] {
	const mayHavePrepared = (vote: Vote | undefined) => vote !== 'rejected' && vote !== 'failed';
	return Object.keys(votes).filter((participant) => mayHavePrepared(votes[participant]));
}

/**
 * The response to a participant that asks for the outcome. `recover` means: nobody works on the transaction any
 * more, so insert `abort`, and respond with the row that is there.
 *
 * @param known.stored The deciding row.
 * @param known.isInFlight Whether the asked instance coordinates the transaction at this moment.
 */
export function outcomeFor(known: {
	readonly stored: Outcome | undefined;
	readonly isInFlight: boolean;
}): Outcome | 'undecided' | 'recover' {
	return known.stored ?? (known.isInFlight ? 'undecided' : 'recover');
}
