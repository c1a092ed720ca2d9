import { isDeclaredError } from 'flotilla';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	COMPENSATED,
	callersOf,
	errorOf,
	type HandlerRun,
	hasEffect,
	outermostOf,
	type RecordedStatement,
	writesOf,
} from '../recording/records.ts';
import { countersOf } from './counters.ts';
import type { Suspicion } from './suspicion.ts';

/** Finds compensations that give back what their step has never taken, because it returned an error instead of throwing it. */
export function needlessCompensations({ runs }: Recording): Suspicion[] {
	return [...Map.groupBy(runs, ({ traceId }) => traceId).values()].flatMap((trace) => {
		const failed = trace.find(({ isSaga, end }) => isSaga && isDeclaredError(errorOf(end)));
		return failed === undefined ? [] : suspicionsIn(trace, failed);
	});
}

function suspicionsIn(trace: readonly HandlerRun[], failed: HandlerRun): Suspicion[] {
	const { before = [], after = [] } = Object.groupBy(trace, (run) =>
		isCompensation(run, failed) ? 'after' : 'before',
	);
	const written = before.flatMap(({ transactions }) => transactions.flatMap(writesOf));
	const unmatched = after
		.flatMap(({ transactions }) => transactions.flatMap(writesOf))
		.filter((undo) => countersOf(undo).length > 0 && !undo.statement.values.includes(0))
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
		return suspicionOf(step, rejected, undo);
	});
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

function suspicionOf(step: Action, rejected: HandlerRun, undo: RecordedStatement): Suspicion {
	const { run, site, committedMs } = undo.transaction;
	return {
		check: 'partial-effect',
		name: `the compensation of '${step.target}' in ${step.run.name} undoes what never happened`,
		summary: `${rejected.name} wrote nothing, but the step returned, so its compensation ran. That changed '${undo.shape.target}.${countersOf(undo)[0]}'.`,
		lines: [
			{ role: 'step', sites: [step.site], isOwn: true },
			{ role: 'undone', sites: [undo.site, site], isOwn: true },
		],
		remedy: 'Throw the error inside the step, or check its result in the compensation.',
		runs: [run as HandlerRun, rejected],
		atMs: committedMs as number,
	};
}
