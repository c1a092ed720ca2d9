import { isDeclaredError } from 'flotilla';
import { concernSameRows, namesRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	COMPENSATED,
	callersOf,
	errorOf,
	type HandlerRun,
	hasEffect,
	hasSucceeded,
	outermostOf,
	type RecordedStatement,
	writesByTable,
	writesOf,
} from '../recording/records.ts';
import { countersOf } from './counters.ts';
import { movesCounter } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** Finds compensations that give back what their step has never taken, because it returned an error instead of throwing it. */
export function needlessCompensations({ runs, transactions }: Recording): Suspicion[] {
	const writes = writesByTable(transactions).flat();
	return [...Map.groupBy(runs, ({ traceId }) => traceId).values()].flatMap((trace) => {
		const failed = failureOf(trace);
		return failed === undefined ? [] : suspicionsIn(trace, failed, writes);
	});
}

/** A saga that fails in its first transaction leaves no record, so a retry of its call starts it again. */
function failureOf(trace: readonly HandlerRun[]): HandlerRun | undefined {
	const first = trace.find((run) => run.cause?.options === COMPENSATED && hasSucceeded(run));
	const sinceMs = first?.startMs ?? Infinity;
	return trace.find(
		({ isSaga, end }) =>
			isSaga && isDeclaredError(errorOf(end)) && (end?.atMs as number) >= sinceMs,
	);
}

function suspicionsIn(
	trace: readonly HandlerRun[],
	failed: HandlerRun,
	writes: readonly RecordedStatement[],
): Suspicion[] {
	const { before = [], after = [] } = Object.groupBy(trace, (run) =>
		isCompensation(run, failed) ? 'after' : 'before',
	);
	const written = before.flatMap(({ transactions }) => transactions.flatMap(writesOf));
	const unmatched = after
		.flatMap(({ transactions }) => transactions.flatMap(writesOf))
		.filter((undo) => !written.some((write) => usesTableOf(write, undo)));
	return unmatched.flatMap((undo) => {
		const rejected = before.find(
			(run) =>
				stepOf(run) !== undefined &&
				run.transactions.some(({ statements }) => statements.some((one) => usesTableOf(one, undo))),
		);
		const step = rejected && stepOf(rejected);
		const parts = before.filter((run) => stepOf(run)?.target === step?.target);
		if (!rejected || !step || parts.some(({ transactions }) => transactions.some(hasEffect)))
			return [];
		const winner = winnerOf(undo, rejected, writes);
		return movesCounter(undo) || winner
			? suspicionOf(step, [rejected, ...(winner ? [winner] : [])], undo)
			: [];
	});
}

/** Returns the run of another saga that has got the row, if a compensation frees it. */
function winnerOf(
	undo: RecordedStatement,
	rejected: HandlerRun,
	writes: readonly RecordedStatement[],
): HandlerRun | undefined {
	if (undo.shape.verb === 'insert' || countersOf(undo).length > 0 || !namesRows(undo))
		return undefined;
	const last = writes
		.slice(0, writes.indexOf(undo))
		.findLast((one) => usesTableOf(one, undo) && concernSameRows(undo, one));
	const run = last?.transaction.run;
	return run?.name === rejected.name ? run : undefined;
}

/** A compensation from the journal has no known cause. */
function isCompensation(run: HandlerRun, failed: HandlerRun): boolean {
	const { key, cause } = outermostOf(run);
	return run.startMs >= (failed.end?.atMs as number) && (key === failed.key || cause === undefined);
}

function stepOf(run: HandlerRun): Action | undefined {
	return callersOf(run).find(({ cause }) => cause?.options === COMPENSATED)?.cause;
}

function usesTableOf(one: RecordedStatement, write: RecordedStatement): boolean {
	return (
		one.transaction.service === write.transaction.service &&
		one.shape.tables.includes(write.shape.target as string)
	);
}

function suspicionOf(
	step: Action,
	takers: readonly HandlerRun[],
	undo: RecordedStatement,
): Suspicion {
	const { run, site, committedMs } = undo.transaction;
	return {
		check: 'partial-effect',
		name: `the compensation of '${step.target}' in ${step.run.name} undoes what never happened`,
		summary: `${takers[0]?.name} wrote nothing, but the step returned, so its compensation ran. That changed '${[undo.shape.target, ...countersOf(undo).slice(0, 1)].join('.')}'.`,
		lines: [
			{ role: 'step', sites: [step.site], isOwn: true },
			{ role: 'undone', sites: [undo.site, site], isOwn: true },
		],
		remedy:
			'Compensate only if the result of the step says that it has written, or throw the error inside the step.',
		runs: [run as HandlerRun, ...takers],
		atMs: committedMs as number,
	};
}
