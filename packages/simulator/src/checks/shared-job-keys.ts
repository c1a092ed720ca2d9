import { assignedValue } from '../recording/assignments.ts';
import { bindingsOf } from '../recording/bindings.ts';
import { identifiersIn, identifiersOf } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	hasCommitted,
	jobKeyOf,
	type RecordedStatement,
	tableOf,
	writesOf,
} from '../recording/records.ts';
import { isCalledOff, isCancelled, isStateColumn } from '../recording/values.ts';
import type { Suspicion } from './suspicion.ts';

/** As in `is_expired` or `expired_at`. */
const FLAG_OR_TIME = /^is_|_at(?:_ms)?$/;

/**
 * Finds jobs that were dropped because a job for another row had the same `jobKey`, such as an expiry that is named after
 * the customer instead of the order. The row of the dropped job never ends.
 */
export function sharedJobKeys({ transactions }: Recording): Suspicion[] {
	const committed = transactions.filter(({ committedMs }) => committedMs !== undefined);
	const jobs = committed
		.flatMap(({ actions }) => actions)
		.filter((action) => action.kind === 'enqueue' && jobKeyOf(action) !== undefined);
	const byKey = Map.groupBy(
		jobs,
		(job) => `${job.target} ${job.run.principal?.tenant} ${jobKeyOf(job)}`,
	);
	const writes = committed.flatMap(writesOf);
	return [...byKey.values()].flatMap((same) => {
		for (const kept of same.filter(({ effects }) => effects.some(hasCommitted))) {
			for (const dropped of same.filter((job) => isDroppedFor(job, kept))) {
				const ending = endingOfOwnRow(kept, dropped);
				if (ending && isLeftBehind({ dropped, kept, ending }, writes))
					return suspicionOf({ dropped, kept, ending });
			}
		}
		return [];
	});
}

interface Collision {
	readonly dropped: Action;
	readonly kept: Action;
	/** The write by which the kept job has ended its own row. */
	readonly ending: RecordedStatement;
}

/** A job that was enqueued after the other one had begun may still be waiting. */
function isDroppedFor(job: Action, kept: Action): boolean {
	const enqueuedMs = Number(job.transaction?.committedMs);
	return job.effects.length === 0 && kept.effects.every(({ startMs }) => startMs > enqueuedMs);
}

/** The ids in the input of a job that the other one lacks. */
function ownIdsOf(job: Action, other: Action): readonly string[] {
	return identifiersIn(job.input).filter((id) => !identifiersIn(other.input).includes(id));
}

function isOnlyAbout(statement: RecordedStatement, job: Action, other: Action): boolean {
	return ownIdsOf(job, other).some((id) => identifiersOf(statement).includes(id));
}

/** Other changes may be meant for the latest row alone, as when a debounced job publishes a draft. */
function endsRow(write: RecordedStatement): boolean {
	const { verb, assigned } = write.shape;
	const words = assigned.map((column) =>
		isStateColumn(column) ? String(assignedValue(write, column)) : column.replace(FLAG_OR_TIME, ''),
	);
	return verb === 'delete' || words.some((word) => isCalledOff(word) || isCancelled(word));
}

function endingOfOwnRow(kept: Action, dropped: Action): RecordedStatement | undefined {
	return kept.effects
		.flatMap((run) => run.transactions.flatMap(writesOf))
		.filter(endsRow)
		.find((write) => write.changes === 1 && isOnlyAbout(write, kept, dropped));
}

/** Whether the dropped job came with a write to its row of that table, which nothing has changed since. */
function isLeftBehind(
	{ dropped, kept, ending }: Collision,
	writes: readonly RecordedStatement[],
): boolean {
	const ofTable = writes.filter((write) => tableOf(write) === tableOf(ending));
	const last = ofTable.findLast(
		(write) => write.transaction === dropped.transaction && isOnlyAbout(write, dropped, kept),
	);
	if (last === undefined) return false;
	const key = selectorsOf(ending).find(({ id }) => ownIdsOf(kept, dropped).includes(id));
	const mayChangeIt = (write: RecordedStatement): boolean => {
		const selected = selectorsOf(write).filter(({ column }) => column === key?.column);
		return selected.length === 0 || isOnlyAbout(write, dropped, kept);
	};
	return !ofTable.some(
		(write) => write.order > last.order && !isPlainInsert(write) && mayChangeIt(write),
	);
}

/** The parameters that all rows of a write are equal to. */
function selectorsOf({
	statement,
	shape,
}: RecordedStatement): readonly { column: string; id: string }[] {
	if (/\b(?:select|or|from)\b/.test(shape.condition)) return [];
	return bindingsOf(statement)
		.filter(({ role, column }) => role === 'selecting' && column !== '')
		.map(({ column, value }) => ({ column, id: String(value) }));
}

function isPlainInsert({ shape }: RecordedStatement): boolean {
	return shape.verb === 'insert' && shape.assigned.length === 0;
}

function suspicionOf({ dropped, kept, ending }: Collision): Suspicion {
	return {
		check: 'partial-effect',
		name: `jobs of ${kept.target} for different rows share a key`,
		summary: `Two jobs of ${kept.target} had the same \`jobKey\`, so only one of them ran. It changed its own row of '${ending.shape.target}', and nothing changed that of the other.`,
		lines: [
			{ role: 'dropped', sites: [dropped.site], isOwn: true },
			{ role: 'changed', sites: [ending.site, ending.transaction.site], isOwn: false },
		],
		remedy: 'Put the id of the row into the `jobKey`, or leave the key out.',
		runs: [dropped.run, kept.run, ...kept.effects],
		atMs: ending.transaction.committedMs as number,
	};
}
