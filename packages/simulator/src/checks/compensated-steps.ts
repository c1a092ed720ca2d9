import { isDeclaredError } from 'flotilla';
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
export interface Compensated {
	readonly step: Action;
	readonly writer: HandlerRun;
	readonly failed: HandlerRun;
	/** The writes of the compensation. */
	readonly undo: readonly RecordedStatement[];
	/** The statement with which the compensation has missed the rows. Absent if it has changed something. */
	readonly miss: RecordedStatement | undefined;
}

/** The part of a suspicion that makes its story show the step and its compensation. */
export function storyOfUndo({
	writer,
	failed,
	undo,
}: Compensated): Pick<Suspicion, 'runs' | 'atMs'> {
	const transactions = undo.map(({ transaction }) => transaction);
	return {
		runs: [...new Set([writer, ...transactions.flatMap(({ run }) => run ?? []), failed])],
		atMs: Math.max(
			failed.end?.atMs ?? 0,
			...transactions.map(({ committedMs = 0 }) => committedMs),
		),
	};
}

/** Finds the steps whose compensations have run, and groups them by their saga and their name. */
export function compensatedByStep(runs: readonly HandlerRun[]): (readonly Compensated[])[] {
	const all = [...Map.groupBy(runs, ({ traceId }) => traceId).values()].flatMap(compensatedIn);
	return [...Map.groupBy(all, ({ failed, step }) => `${failed.name} ${step.target}`).values()];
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
		return { step, writer, failed, undo: attempts.flatMap(writesOf), miss };
	});
}
