import type { Recording } from '../../recording/recording.ts';
import {
	type HandlerRun,
	hasSucceeded,
	outermostOf,
	type RecordedStatement,
	tableOf,
	writesOf,
} from '../../recording/records.ts';
import {
	assignedValue,
	assignSameValue,
	returnedValue,
} from '../../recording/statements/assignments.ts';
import { bindingsOf } from '../../recording/statements/bindings.ts';
import { concernSameRows } from '../../recording/statements/identifiers.ts';
import { isQuantity, isState, scalarsIn } from '../../recording/values.ts';
import { isRevision } from '../counters.ts';
import type { Suspicion } from '../suspicion.ts';
import { type Attempt, hasSameOutcome } from './same-outcome.ts';

/** Finds commands that lose their change to an optimistic lock, and respond as they do after a change. */
export function ignoredConflicts({ runs, transactions }: Recording): Suspicion[] {
	const writes = Map.groupBy(transactions.flatMap(writesOf), tableOf);
	const attempts = runs.filter(reportsSuccess).flatMap(lastAttemptsOf);
	const alike = Map.groupBy(attempts, ({ run, write }) => `${run.name} ${write.shape.text}`);
	return [...alike.values()].flatMap((same) => {
		const passed = same.filter(({ write }) => write.changes === 1);
		for (const failed of same.filter(({ write }) => write.changes === 0)) {
			const rival = rivalOf(failed, writes.get(tableOf(failed.write)) ?? []);
			if (rival && hasSameOutcome(failed, passed)) return suspicionOf(failed, rival);
		}
		return [];
	});
}

/** Jobs, subscribers and schedules, which have no input, use versions to skip obsolete work on purpose. */
function reportsSuccess(run: HandlerRun): boolean {
	const { kind, cause, input } = outermostOf(run);
	const hasClient = kind === 'command' && cause === undefined && scalarsIn(input).length > 0;
	return hasClient && run.kind === 'command' && hasSucceeded(run);
}

/** The committed updates after which a run has left their table alone. Any further statement may be a retry or a check. */
function lastAttemptsOf(run: HandlerRun): Attempt[] {
	const all = run.transactions.flatMap(({ statements }) => statements);
	const lastOn = (table = '') => all.findLast(({ shape }) => shape.tables.includes(table));
	return all
		.filter(({ shape }) => shape.verb === 'update' && !shape.isPlatform)
		.filter(
			(write) =>
				write.transaction.committedMs !== undefined && write === lastOn(write.shape.target),
		)
		.map((write) => ({ run, write }));
}

/** Returns the write that has caused a conflict, unless the row has all that the command wanted. */
function rivalOf(
	failed: Attempt,
	writes: readonly RecordedStatement[],
): RecordedStatement | undefined {
	const { write } = failed;
	const lock = lockColumnOf(failed);
	if (lock === undefined) return undefined;
	const committedMs = ({ transaction }: RecordedStatement) => transaction.committedMs as number;
	const sinceMs = readOf(failed)?.atMs ?? 0;
	const rivals = writes
		.filter((one) => committedMs(one) >= sinceMs && committedMs(one) <= committedMs(write))
		.filter((one) => one.shape.assigned.includes(lock) && concernSameRows(write, one));
	const hasLoss = write.shape.assigned.some(
		(column) => !isRevision(write, column) && isLost(failed, column, rivals),
	);
	return hasLoss ? rivals.at(-1) : undefined;
}

/** The column that an update both sets and compares: with a number that its handler has read, or a version from its caller. */
function lockColumnOf(attempt: Attempt): string | undefined {
	const { run, write } = attempt;
	const read = readOf(attempt);
	const isExpected = (column: string, value: unknown): boolean =>
		(read && returnedValue(read, column)) === value ||
		(isRevision(write, column) && scalarsIn(run.input).includes(value));
	return bindingsOf(write.statement)
		.filter(({ role, value }) => role === 'selecting' && typeof value === 'number')
		.map(({ column, value }) => ({ column: column.toLowerCase(), value }))
		.find(({ column, value }) => write.shape.assigned.includes(column) && isExpected(column, value))
		?.column;
}

function readOf({ run, write }: Attempt): RecordedStatement | undefined {
	return run.transactions
		.flatMap(({ statements }) => statements)
		.findLast((one) => one.shape.verb === 'select' && concernSameRows(write, one));
}

/** Whether a column misses an amount or a value that the caller has asked for. A recomputed value may be optional. */
function isLost(attempt: Attempt, column: string, rivals: readonly RecordedStatement[]): boolean {
	const { run, write } = attempt;
	const given = scalarsIn(run.input);
	const value = assignedValue(write, column);
	if (given.includes(value) || isState(value))
		return !rivals.some((rival) => assignSameValue(write, rival, column));
	const read = readOf(attempt);
	const old = read && returnedValue(read, column);
	if (!isQuantity(value) || !isQuantity(old)) return write.shape.incremented.includes(column);
	return value !== old && (given.includes(value - old) || given.includes(old - value));
}

function suspicionOf({ run, write }: Attempt, rival: RecordedStatement): Suspicion {
	return {
		check: 'ignored-condition',
		// As in `ignoredGuards`, so that a handler gets one warning.
		name: `${run.name} ignores that a statement changed no row`,
		summary: `Its update changed no row of '${write.shape.target}', because another write had come first. ${run.name} responded exactly as it does after a change.`,
		lines: [
			{ role: 'changed', sites: [rival.site, rival.transaction.site], isOwn: false },
			{ role: 'no change', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy: 'Check the number of changed rows, and retry or throw if it is 0.',
		runs: [run, rival.transaction.run].filter((one) => one !== undefined),
		atMs: run.end?.atMs as number,
	};
}
