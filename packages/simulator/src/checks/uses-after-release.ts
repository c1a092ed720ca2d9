import { conditionHas, returnedValue } from '../recording/assignments.ts';
import { readBefore } from '../recording/identifiers.ts';
import { type HandlerRun, outermostOf } from '../recording/records.ts';
import type { StateWrite } from '../recording/row-histories.ts';
import { mentions } from '../recording/sql-shape.ts';
import { fieldKeyOf } from '../recording/used-columns.ts';
import { isCalledOff, isCancelled } from '../recording/values.ts';
import type { Ending, Endings } from './endings.ts';
import { type Movement, reverses } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** States that say that something takes place. Others, such as `draft` or `archived`, may well follow a cancellation. */
const GOING_AHEAD =
	/^(?:accepted|approved|confirmed|active|started|paid|captured|settled|shipped|dispatched|delivered|completed|fulfilled|redeemed|used|in.?progress|(?:checked|picked).?(?:in|out|up))$/i;

/**
 * Finds commands that go ahead with a row after it has ended and has released what it held: a revoked invitation is
 * accepted without a seat. `cancelledRows` has the events and jobs that do so.
 */
export function usesAfterRelease(endings: Endings): Suspicion[] {
	return endings.rows.flat().flatMap((row) => {
		const ending = endings.of(row, (state) => isCalledOff(state) || isCancelled(state));
		const use = ending && row.changes[row.changes.indexOf(ending.change) + 1];
		if (ending === undefined || use === undefined || ending.released.length === 0) return [];
		if (outermostOf(use.run).cause !== undefined) return [];
		if (!GOING_AHEAD.test(use.state) && !hasAcquiredIn(use.state, ending, endings)) return [];
		const acquiresAgain = endings
			.beside([use.write])
			.some((one) => ending.released.some((release) => reverses(one, release)));
		return acquiresAgain || !overlooks(use, ending.change.state) ? [] : suspicionOf(ending, use);
	});
}

/** Whether a row has entered a state before by acquiring what its ending has released. */
function hasAcquiredIn(
	state: string,
	{ row, change, released }: Ending,
	endings: Endings,
): boolean {
	const entries = row.changes
		.slice(0, row.changes.indexOf(change))
		.filter((one) => one.state === state);
	return endings
		.beside(entries.map(({ write }) => write))
		.some((one) => released.some((release) => reverses(one, release)));
}

/** Whether a write has met a state that its code does not name. An update by another key may have replaced that state. */
function overlooks({ write, run, column }: StateWrite, state: string): boolean {
	const code = fieldKeyOf(String(outermostOf(run).handler));
	if (conditionHas(write, state) || mentions(code, fieldKeyOf(state))) return false;
	if (new RegExp(`\\b${column} ?(?:=|in\\b)`).test(write.shape.condition)) return false;
	const read = readBefore(write);
	return ((read && returnedValue(read, column)) ?? state) === state;
}

function suspicionOf({ change, released }: Ending, { run, write, state }: StateWrite): Suspicion {
	const { write: release } = released[0] as Movement;
	return {
		check: 'ignored-condition',
		name: `${run.name} continues with a row that has ended`,
		summary: `${run.name} changed a row of '${write.shape.target}' from '${change.state}' to '${state}'. ${change.run.name} had released what it held in '${release.shape.target}', and nothing acquired that again.`,
		lines: [
			{ role: 'ended', sites: [change.write.site, change.write.transaction.site], isOwn: false },
			{ role: 'released', sites: [release.site, release.transaction.site], isOwn: false },
			{ role: 'read', sites: [readBefore(write)?.site], isOwn: true },
			{ role: 'continued', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy: 'Check for the states in which the command applies, in the transaction that writes.',
		runs: [run, release.transaction.run as HandlerRun],
		atMs: write.transaction.committedMs as number,
	};
}
