import { conditionHas, returnedValue } from '../recording/assignments.ts';
import { readBefore } from '../recording/identifiers.ts';
import { type HandlerRun, outermostOf } from '../recording/records.ts';
import type { RowHistory, StateWrite } from '../recording/row-histories.ts';
import { mentions } from '../recording/sql-shape.ts';
import { fieldKeyOf } from '../recording/used-columns.ts';
import { isCalledOff, isCancelled } from '../recording/values.ts';
import type { Ending, Endings } from './endings.ts';
import { type Movement, reverses } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** States that say that something takes place. Others, such as `draft` or `archived`, may well follow a cancellation. */
const GOING_AHEAD =
	/^(?:accepted|approved|confirmed|active|started|paid|captured|settled|shipped|dispatched|delivered|completed|fulfilled|redeemed|used|in.?progress|(?:checked|picked).?(?:in|out|up))$/i;

interface LateUse {
	readonly ending: Ending;
	readonly use: StateWrite;
}

/**
 * Finds commands that go ahead with a row after it has ended and has released what it held: a revoked invitation is
 * accepted without a seat. `cancelledRows` has the events and jobs that do so.
 */
export function usesAfterRelease(endings: Endings): Suspicion[] {
	return endings.rows.flatMap((rows) =>
		rows.flatMap((row) => {
			const calledOff = useAfter(endings.of(row), endings);
			if (calledOff !== undefined && GOING_AHEAD.test(calledOff.use.state))
				return suspicionOf(calledOff);
			// Many apps have a command that restores a deleted row or reopens a closed one.
			const other = calledOff ?? useAfter(endings.of(row, isCancelled), endings);
			if (other === undefined || !appliesToLiveRows(other.use, rows)) return [];
			return GOING_AHEAD.test(other.use.state) || hasAcquiredIn(other, endings)
				? suspicionOf(other)
				: [];
		}),
	);
}

/** Returns the change of state with which a command has followed an ending, if it seems unaware of that. */
function useAfter(ending: Ending | undefined, endings: Endings): LateUse | undefined {
	const use = ending?.row.changes[ending.row.changes.indexOf(ending.change) + 1];
	if (ending === undefined || use === undefined || ending.released.length === 0) return undefined;
	if (outermostOf(use.run).cause !== undefined) return undefined;
	const isUnaware = !acquires([use], ending, endings) && overlooks(use, ending.change.state);
	return isUnaware ? { ending, use } : undefined;
}

/** Whether the traces of some changes have acquired what an ending has released. */
function acquires(changes: readonly StateWrite[], { released }: Ending, endings: Endings): boolean {
	return endings
		.beside(changes.map(({ write }) => write))
		.some((one) => released.some((release) => reverses(one, release)));
}

/** Whether a row has acquired something when it first entered the state that it has again. */
function hasAcquiredIn({ ending, use }: LateUse, endings: Endings): boolean {
	const { changes } = ending.row;
	const entries = changes
		.slice(0, changes.indexOf(ending.change))
		.filter(({ state }) => state === use.state);
	return acquires(entries, ending, endings);
}

/** Whether a handler also gives that state to rows that have not ended. */
function appliesToLiveRows({ run, state }: StateWrite, rows: readonly RowHistory[]): boolean {
	const isLive = (other: string): boolean =>
		other !== state && !isCalledOff(other) && !isCancelled(other);
	return rows.some(({ changes }) =>
		changes.some(
			(one, index) =>
				one.run.name === run.name &&
				one.state === state &&
				isLive(changes[index - 1]?.state ?? state),
		),
	);
}

/** Whether a write has met a state that its code does not name. An update by another key may have replaced that state. */
function overlooks({ write, run, column }: StateWrite, state: string): boolean {
	const code = fieldKeyOf(String(outermostOf(run).handler));
	if (conditionHas(write, state) || mentions(code, fieldKeyOf(state))) return false;
	if (new RegExp(`\\b${column} ?(?:=|in\\b)`).test(write.shape.condition)) return false;
	const read = readBefore(write);
	return ((read && returnedValue(read, column)) ?? state) === state;
}

function suspicionOf({
	ending: { change, released },
	use: { run, write, state },
}: LateUse): Suspicion {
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
