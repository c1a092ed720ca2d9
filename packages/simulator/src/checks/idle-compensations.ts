import { assignedValue } from '../recording/assignments.ts';
import { bindingsOf } from '../recording/bindings.ts';
import { concernOtherRows, identifiersOf, parametersOf } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type HandlerRun,
	outermostOf,
	type RecordedStatement,
	writesOf,
} from '../recording/records.ts';
import { isQuantity, scalarsIn } from '../recording/values.ts';
import { type Compensated, compensatedByStep } from './compensated-steps.ts';
import { amountsOf, counterRemedyOf, movedColumnsOf } from './counters.ts';
import { isVersion } from './guesses.ts';
import type { Suspicion } from './suspicion.ts';

/**
 * Finds compensations that never change anything, such as one with a wrong id. A single one may rightly find its work done, so
 * none of that step may have had an effect, and nobody else may have changed its rows, unless it has lost a compare-and-set.
 */
export function idleCompensations({ runs, transactions }: Recording): Suspicion[] {
	const writes = transactions.flatMap(writesOf);
	return compensatedByStep(runs).flatMap((same) => {
		const outdated = same.find((one) => pinnedCounterOf(one) !== undefined);
		if (outdated !== undefined) return suspicionOf(outdated, changeSince(outdated, writes));
		if (same.some(({ miss }) => miss === undefined)) return [];
		const found = same.find((one) => changeSince(one, writes) === undefined);
		return found === undefined ? [] : suspicionOf(found);
	});
}

/** The counter of its step that a compensation would have restored, but only in a row whose number or version had not changed. */
function pinnedCounterOf({ writer, miss }: Compensated): string | undefined {
	if (miss === undefined) return undefined;
	const pinned = bindingsOf(miss.statement)
		.filter(({ role, value }) => role === 'selecting' && isQuantity(value))
		.map(({ column }) => column.toLowerCase());
	return writer.transactions
		.flatMap(writesOf)
		.filter(({ shape }) => shape.target === miss.shape.target)
		.flatMap(bookedColumnsOf)
		.filter((counter) => miss.shape.assigned.includes(counter))
		.find((counter) => pinned.some((column) => column === counter || isVersion(column)));
}

/** The counters that a write has moved by an amount. A serial number moves by 1, and a bid is stored as it was given. */
function bookedColumnsOf(write: RecordedStatement): readonly string[] {
	const given = scalarsIn(outermostOf(write.transaction.run as HandlerRun).input);
	const isId = (amount: number): boolean => parametersOf(write).includes(String(amount));
	if (amountsOf(write).every(isId)) return [];
	return movedColumnsOf(write).filter((column) => !given.includes(assignedValue(write, column)));
}

/** The last write of somebody else to a row that both the step and its compensation name. */
function changeSince(
	{ writer, miss }: Compensated,
	writes: readonly RecordedStatement[],
): RecordedStatement | undefined {
	const { shape, transaction } = miss as RecordedStatement;
	const own = writer.transactions.flatMap(writesOf);
	const written = own.flatMap(identifiersOf);
	const keys = parametersOf(miss as RecordedStatement);
	if (keys.length > 0 && !keys.some((key) => written.includes(key))) return undefined;
	return writes.findLast(
		(other) =>
			other.transaction.service === writer.service &&
			shape.tables.includes(other.shape.target as string) &&
			!own.includes(other) &&
			(other.transaction.committedMs as number) >= writer.startMs &&
			(other.transaction.committedMs as number) <= (transaction.committedMs as number) &&
			!concernOtherRows(miss as RecordedStatement, other),
	);
}

function suspicionOf(compensated: Compensated, change?: RecordedStatement): Suspicion {
	const { step, writer, failed, miss } = compensated;
	const counter = pinnedCounterOf(compensated);
	const { site, transaction } = miss as RecordedStatement;
	return {
		check: 'partial-effect',
		name: `the compensation of '${step.target}' in ${failed.name} changes nothing`,
		summary: `${failed.name} failed after ${writer.name} had written. The compensation ran, but changed no row.`,
		lines: [
			{ role: 'step', sites: [step.site], isOwn: true },
			{ role: 'compensation', sites: [step.compensationSite], isOwn: true },
			{ role: 'no change', sites: [site, transaction.site], isOwn: true },
		],
		remedy: counter
			? counterRemedyOf(counter)
			: 'Check that the compensation gets the id that the step has used, and expects the state that the step has left.',
		runs: [transaction.run, writer, change?.transaction.run, failed].filter(
			(run) => run !== undefined,
		),
		atMs: transaction.committedMs as number,
	};
}
