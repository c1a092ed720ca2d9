import { readBefore } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import { outermostOf, type RecordedStatement, writesByTable } from '../recording/records.ts';
import { type StateWrite, statesByRow } from '../recording/row-states.ts';
import { isCalledOff, Releases } from './releases.ts';
import type { Suspicion } from './suspicion.ts';

/** States that say that something takes place. Others, such as `draft` or `archived`, may well follow a cancellation. */
const GOING_AHEAD =
	/^(?:accepted|approved|confirmed|active|started|paid|captured|settled|shipped|dispatched|delivered|completed|fulfilled|redeemed|used|in.?progress|(?:checked|picked).?(?:in|out|up))$/i;

/**
 * Finds commands that go ahead with a row after it was called off and has released what it held: a revoked invitation is
 * accepted without a seat. `cancelledRows` has the events and jobs that do so.
 */
export function usesAfterRelease(recording: Recording): Suspicion[] {
	const releases = new Releases(recording);
	return writesByTable(recording.transactions)
		.flatMap(statesByRow)
		.flatMap((states) =>
			states.slice(1).flatMap((use, index) => {
				const ending = states[index] as StateWrite;
				if (!isCalledOff(ending.to) || !GOING_AHEAD.test(use.to)) return [];
				if (!followsDirectly(use, ending) || outermostOf(use.run).cause !== undefined) return [];
				const released = releases.of(ending);
				const [release] = released;
				if (release === undefined || releases.isTouchedBy(use, released)) return [];
				return suspicionOf(ending, release, use);
			}),
		);
}

/** An upsert may have renewed the row in between. That is certain if the write has passed a condition on its state. */
function followsDirectly({ from, write, column }: StateWrite, ending: StateWrite): boolean {
	return from === undefined ? !write.shape.condition.includes(`${column} in`) : from === ending.to;
}

function suspicionOf(ending: StateWrite, release: RecordedStatement, use: StateWrite): Suspicion {
	const { run, write } = use;
	return {
		check: 'ignored-condition',
		name: `${run.name} continues with a row that has ended`,
		summary: `${run.name} changed a row of '${write.shape.target}' from '${ending.to}' to '${use.to}'. ${ending.run.name} had released what it held in '${release.shape.target}', and nothing acquired that again.`,
		lines: [
			{ role: 'ended', sites: [ending.write.site, ending.write.transaction.site], isOwn: false },
			{ role: 'released', sites: [release.site, release.transaction.site], isOwn: false },
			{ role: 'read', sites: [readBefore(write)?.site], isOwn: true },
			{ role: 'continued', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy: 'Check for the states in which the command applies, in the transaction that writes.',
		runs: [run, release.transaction.run ?? ending.run],
		atMs: write.transaction.committedMs as number,
	};
}
