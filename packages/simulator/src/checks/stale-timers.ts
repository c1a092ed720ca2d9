import { assignedValue, conditionHas, insertsValue } from '../recording/assignments.ts';
import { linesOf } from '../recording/call-site.ts';
import { concernSameRows, namesRows, readBefore } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	enqueuesAtOnce,
	type HandlerRun,
	type RecordedStatement,
	writesByTable,
} from '../recording/records.ts';
import type { Sources } from '../recording/sources.ts';
import { isCancelled, isState } from '../recording/values.ts';
import type { Suspicion } from './suspicion.ts';

/** A state that a write has given to a row. */
interface Change {
	readonly write: RecordedStatement;
	readonly state: string;
}

const TIMED_OUT =
	/expire|lapse|time.?out|timed.?out|no.?show|missed|overdue|abandon|forfeit|cancel/i;

/** Such as `State.Paid`. */
const ENUM_MEMBER = /\b([A-Z]\w*)\.([A-Z]\w*)/g;

/**
 * Finds delayed jobs that check for some states of their row, but not for the one that a user has given it since: the timeout
 * of an invoice skips one that is `cancelled`, and forgets one that is `paid`.
 */
export function staleTimers({ transactions, sources }: Recording): Suspicion[] {
	return writesByTable(transactions).flatMap((writes) =>
		writes.flatMap((write, index) => {
			const { run } = write.transaction;
			const cause = run?.cause;
			if (run === undefined || cause?.kind !== 'enqueue' || enqueuesAtOnce(cause)) return [];
			if (write.shape.verb !== 'update' || !namesRows(write)) return [];
			const earlier = writes.slice(0, index).filter((other) => concernSameRows(write, other));
			return write.shape.assigned.flatMap((column) => {
				const [late] = changesOf([write], column);
				const missed = late && missedBy(late, { earlier, column }, cause);
				return missed && overlooks(write, column, missed.state, sources)
					? suspicionOf(cause, missed, late)
					: [];
			});
		}),
	);
}

function changesOf(writes: readonly RecordedStatement[], column: string): readonly Change[] {
	return writes.flatMap((write) => {
		const state = write.shape.assigned.includes(column) && assignedValue(write, column);
		return typeof state === 'string' && isState(state) ? { write, state } : [];
	});
}

/** Returns the change since the job was enqueued, unless the job's own change may well follow it. */
function missedBy(
	late: Change,
	{ earlier, column }: { readonly earlier: readonly RecordedStatement[]; readonly column: string },
	cause: Action,
): Change | undefined {
	const changes = changesOf(earlier, column);
	const known = changes.filter(({ write }) => isUntil(cause, write));
	const last = changes.at(-1);
	if (last === undefined || known.includes(last)) return undefined;
	if (last.write.transaction.run?.traceId === cause.run.traceId) return undefined;
	if (last.state === late.state || last.state === known.at(-1)?.state) return undefined;
	const first = firstEnqueueOf(cause);
	const initial = earlier.filter((write) => isUntil(first, write));
	if (insertsState(initial, column, last.state)) return undefined;
	if (isCancelled(last.state)) return isCancelled(late.state) ? undefined : last;
	if (/^active$/i.test(last.state) && /expire|lapse/i.test(late.state)) return undefined;
	const wasSentBack = known.some(({ state }) => state === last.state);
	return wasSentBack || TIMED_OUT.test(late.state) ? last : undefined;
}

function isUntil(enqueue: Action, { transaction }: RecordedStatement): boolean {
	return (transaction.committedMs as number) <= (enqueue.transaction?.committedMs ?? enqueue.atMs);
}

/** A job may postpone itself while its row is busy. */
function firstEnqueueOf(enqueue: Action): Action {
	let first = enqueue;
	while (first.run.address === first.target && first.run.cause?.kind === 'enqueue')
		first = first.run.cause;
	return first;
}

/** Whether writes insert a row in a state, and leave it so. */
function insertsState(
	writes: readonly RecordedStatement[],
	column: string,
	state: string,
): boolean {
	const insert = writes.findLast(({ shape }) => shape.verb === 'insert');
	if (insert === undefined || changesOf(writes, column).length > 0) return false;
	return insertsValue(insert, state);
}

/** Whether a job checks a column only for known states, none of which is this one. A helper or a constant may have it. */
function overlooks(
	write: RecordedStatement,
	column: string,
	state: string,
	sources: Sources,
): boolean {
	if (conditionHas(write, state)) return false;
	const plain = (text: string): string => text.replaceAll('_', '').toLowerCase();
	const code = plain(handlerTextOf(write, sources));
	const comparisons = new RegExp(`${plain(column)}\\s*(?:[!=]==|!=|<>|not in \\()\\s*(\\S)`, 'g');
	const operands = [...code.matchAll(comparisons)].map(([, first]) => first);
	// The key of an object, as in `{ wasPaid: false }`, checks nothing.
	const withoutKeys = code.replaceAll(/\b\w+(?=:)/g, (key) => (key === plain(state) ? key : ''));
	return (
		(operands.length > 0 || excludesStates(write, column)) &&
		operands.every((first) => first === "'" || first === '"') &&
		!withoutKeys.includes(plain(state))
	);
}

/** The code of a write's handler, with the strings of the enums whose declarations can be found. */
function handlerTextOf({ transaction }: RecordedStatement, sources: Sources): string {
	const [line] = linesOf(transaction.site);
	return String(transaction.run?.handler).replaceAll(ENUM_MEMBER, (whole, name, member) => {
		const declaration = `\\b(?:enum|const) ${name}\\b[^{}]*\\{[^}]*?\\b${member}\\s*[=:]\\s*(['"].*?['"])`;
		return (line && sources.find(new RegExp(declaration), line.url)?.[1]) ?? whole;
	});
}

/** The code of a query library has no operator to search for, but its statement shows the states that it skips. */
function excludesStates(write: RecordedStatement, column: string): boolean {
	const exclusion = new RegExp(`\\b${column} ?(?:<>|!=|not in\\b)`);
	return [readBefore(write), write].some((one) => exclusion.test(one?.shape.condition ?? ''));
}

function suspicionOf(cause: Action, missed: Change, { write, state }: Change): Suspicion {
	const { site, committedMs } = write.transaction;
	const run = write.transaction.run as HandlerRun;
	const other = missed.write.transaction.run;
	return {
		check: 'lost-update',
		name: `suspected race in ${run.name}`,
		summary: `${run.name} set a row of '${write.shape.target}' to '${state}'. Since that job was enqueued, ${other?.name ?? 'a projection'} had set it to '${missed.state}', a state that the job does not check for.`,
		lines: [
			{ role: 'enqueued', sites: [cause.site], isOwn: false },
			{ role: 'changed', sites: [missed.write.site, missed.write.transaction.site], isOwn: false },
			{ role: 'read', sites: [readBefore(write)?.site], isOwn: true },
			{ role: 'overwritten', sites: [write.site, site], isOwn: true },
		],
		remedy: 'Check for the states in which the job applies, instead of those in which it does not.',
		runs: [run, other, cause.run].filter((one) => one !== undefined),
		atMs: committedMs as number,
	};
}
