import { isDeclaredError } from 'flotilla';
import { concernOtherRows, identifiersOf, parametersOf } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	COMPENSATED,
	callersOf,
	errorOf,
	type HandlerRun,
	hasEffect,
	type RecordedStatement,
	writesOf,
} from '../recording/records.ts';
import type { Suspicion } from './suspicion.ts';

/** A step that has written, and whose saga has failed. */
interface Compensated {
	readonly step: Action;
	readonly writer: HandlerRun;
	readonly failed: HandlerRun;
	/** The statement with which the compensation has missed the rows. Absent if it has changed something. */
	readonly miss: RecordedStatement | undefined;
}

/**
 * Finds compensations that never change anything, such as one with a wrong id. A single one may rightly find its work done, so
 * none of that step may have had an effect, and nobody else may have changed its rows.
 */
export function idleCompensations({ runs, transactions }: Recording): Suspicion[] {
	const writes = transactions.flatMap(writesOf);
	const all = [...Map.groupBy(runs, ({ traceId }) => traceId).values()].flatMap(compensatedIn);
	const byStep = Map.groupBy(all, ({ failed, step }) => `${failed.name} ${step.target}`);
	return [...byStep.values()].flatMap((same) => {
		if (same.some(({ miss }) => miss === undefined)) return [];
		const found = same.find((one) => !hasChangedSince(one, writes));
		return found === undefined ? [] : suspicionOf(found);
	});
}

function compensatedIn(trace: readonly HandlerRun[]): Compensated[] {
	return trace.flatMap((writer) => {
		const step = callersOf(writer).find(({ cause }) => cause?.options === COMPENSATED)?.cause;
		const failed =
			step && trace.find(({ key, end }) => key === step.run.key && isDeclaredError(errorOf(end)));
		const failedMs = failed?.end?.atMs ?? -Infinity;
		if (!step || !failed || writer.startMs >= failedMs) return [];
		const tables = writer.transactions.flatMap(writesOf).map(({ shape }) => shape.target);
		const isOfStep = ({ shape }: RecordedStatement) =>
			shape.tables.some((table) => tables.includes(table));
		const attempts = trace
			.filter(
				({ service, startMs, cause }) =>
					service === writer.service && startMs >= failedMs && cause?.kind !== 'emit',
			)
			.flatMap((run) => run.transactions)
			.filter(
				({ committedMs, statements }) => committedMs !== undefined && statements.some(isOfStep),
			);
		if (attempts.length === 0) return [];
		const miss = attempts.some(hasEffect) ? undefined : attempts[0]?.statements.find(isOfStep);
		return { step, writer, failed, miss };
	});
}

/** Whether somebody has updated or deleted a row that both the step and its compensation name. */
function hasChangedSince(
	{ writer, miss }: Compensated,
	writes: readonly RecordedStatement[],
): boolean {
	const { shape, transaction } = miss as RecordedStatement;
	const own = writer.transactions.flatMap(writesOf);
	const written = own.flatMap(identifiersOf);
	const keys = parametersOf(miss as RecordedStatement);
	if (keys.length > 0 && !keys.some((key) => written.includes(key))) return false;
	return writes.some(
		(other) =>
			other.transaction.service === writer.service &&
			shape.tables.includes(other.shape.target as string) &&
			!own.includes(other) &&
			(other.transaction.committedMs as number) >= writer.startMs &&
			(other.transaction.committedMs as number) <= (transaction.committedMs as number) &&
			!concernOtherRows(miss as RecordedStatement, other),
	);
}

function suspicionOf({ step, writer, failed, miss }: Compensated): Suspicion {
	const { site, transaction } = miss as RecordedStatement;
	return {
		check: 'partial-effect',
		name: `the compensation of '${step.target}' in ${failed.name} changes nothing`,
		summary: `${failed.name} failed after ${writer.name} had written. The compensation ran, but changed no row.`,
		lines: [
			{ role: 'step', sites: [step.site], isOwn: true },
			{ role: 'no change', sites: [site, transaction.site], isOwn: true },
		],
		remedy:
			'Check that the compensation gets the id that the step has used, and expects the state that the step has left.',
		runs: [transaction.run, writer, failed].filter((run) => run !== undefined),
		atMs: transaction.committedMs as number,
	};
}
