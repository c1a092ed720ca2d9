import { isDeclaredError } from 'flotilla';
import type { Recording } from '../../recording/recording.ts';
import {
	COMPENSATED,
	callersOf,
	errorOf,
	type HandlerRun,
	hasCommitted,
	hasEffect,
	hasSucceeded,
	isWriteOfApp,
	outermostOf,
	type RecordedStatement,
	writesOf,
} from '../../recording/records.ts';
import { changesState } from '../../recording/statements/changes-state.ts';
import { countersOf } from '../counters.ts';
import type { Suspicion } from '../suspicion.ts';
import { undoneByHand } from './undone-by-hand.ts';

/**
 * Finds commands and sagas that fail with a declared error, which has the effect `none`, although their steps or the
 * commands that they have called have written to a table that nothing of their trace touches again.
 */
export function partialEffects({ runs }: Recording): Suspicion[] {
	const byTrace = Map.groupBy(runs, ({ traceId }) => traceId);
	const byKey = Map.groupBy(runs, (run) => outermostOf(run).key);
	return [...byKey.values()].flatMap((family) => {
		const attempts = family.filter((run) => outermostOf(run) === run && !run.isDelegated);
		const failed = attempts.findLast(({ end }) => end !== undefined);
		if (failed?.kind !== 'command' || !isDeclaredError(errorOf(failed.end))) return [];
		// The caller gets the response of the attempt that has committed. A stale attempt of a saga may fail after its end.
		const hasWon = (run: HandlerRun): boolean =>
			run.transactions.some(hasEffect) || hasSucceeded(run);
		if (attempts.some(failed.isSaga ? hasSucceeded : hasWon)) return [];
		const traces = new Set(family.map(({ traceId }) => traceId));
		const left = leftBehind(
			family,
			[...traces].flatMap((traceId) => byTrace.get(traceId) ?? []),
		);
		return left.map((write) => suspicionOf(failed, write));
	});
}

/** Returns a write of each run from before the first rejection that nothing has tried to undo. Later writes react to it. */
function leftBehind(
	family: readonly HandlerRun[],
	trace: readonly HandlerRun[],
): readonly RecordedStatement[] {
	const rejections = family.filter(({ end }) => isDeclaredError(errorOf(end)));
	const rejectedMs = Math.min(...rejections.map(({ end }) => end?.atMs as number));
	const failedMs = rejections.find((run) => run.isSaga)?.end?.atMs ?? Infinity;
	const isSaga = family.some((run) => run.isSaga);
	// The last transaction before a saga throws usually records its failure.
	const lastStep = family.findLast(({ kind, startMs }) => kind === 'step' && startMs <= rejectedMs);
	const isReaction = (run: HandlerRun): boolean => run.startMs >= rejectedMs || run === lastStep;
	const undone = undoneByHand(isSaga ? family : []);
	const mayUndo = (other: HandlerRun, writer: HandlerRun): boolean => {
		if (other === writer || !sharesDatabase(other, writer) || !hasCommitted(other)) return false;
		const isInSameTable = tablesOf(other).some((table) => tablesOf(writer).includes(table));
		// A plain command may undo a call by another one, and only then throw.
		if (!isReaction(other) && !isSaga) return isInSameTable;
		if (!isReaction(other) && !(isInSameTable && isSentBy(other, lastStep))) return false;
		if (isInSameTable) return !missesCounter(other, writer);
		if (other.kind !== 'command' || other.isSaga) return false;
		// A compensation belongs to another step, so it counts only if it looks at the rows of this one.
		const isCompensation = isSaga && other.cause?.kind !== 'enqueue' && other.startMs >= failedMs;
		if (!isCompensation || readsAny(other, tablesOf(writer))) return true;
		return onlyAdds(writer) && mayVoid(other, acquiredAfter(writer, family, failedMs));
	};
	const writers = family.filter(
		(run) =>
			run.transactions.some((transaction) => writesOf(transaction).length > 0) &&
			!isReaction(run) &&
			!undone.has(run) &&
			!(isSaga && onlyAudits(run)) &&
			!callersOf(run).some(
				({ cause }) => cause?.kind === 'step' && cause.options === COMPENSATED,
			) &&
			!trace.some((other) => mayUndo(other, run)),
	);
	return writers.flatMap(({ transactions }) => transactions.flatMap(writesOf).slice(0, 1));
}

/** Whether a run is a job or an event of a step, or follows from one. It may end before the saga continues. */
function isSentBy(run: HandlerRun, step: HandlerRun | undefined): boolean {
	const sender = outermostOf(run).cause?.run;
	return sender !== undefined && (sender.key === step?.key || isSentBy(sender, step));
}

/** Whether a run has only changed other columns, where a writer has only moved counters. */
function missesCounter(other: HandlerRun, writer: HandlerRun): boolean {
	const writes = writer.transactions.flatMap(writesOf);
	const counters = writes.flatMap(countersOf);
	const isOther = ({ shape }: RecordedStatement): boolean =>
		shape.verb === 'update' && !shape.assigned.some((column) => counters.includes(column));
	return (
		writes.every((one) => countersOf(one).length > 0) &&
		other.transactions.every(({ statements }) => statements.filter(isWriteOfApp).every(isOther))
	);
}

/** Such as the lines of an order, which a compensation voids by cancelling the order. */
function onlyAdds({ transactions }: HandlerRun): boolean {
	return transactions
		.flatMap(writesOf)
		.every(({ shape }) => shape.verb === 'insert' && shape.assigned.length === 0);
}

/** The tables that a saga has first written after a step, and before it failed. */
function acquiredAfter(
	step: HandlerRun,
	family: readonly HandlerRun[],
	failedMs: number,
): readonly string[] {
	const own = family.filter(
		({ service, startMs }) => service === step.service && startMs < failedMs,
	);
	const earlier = own.filter(({ startMs }) => startMs <= step.startMs).flatMap(tablesOf);
	return own.flatMap(tablesOf).filter((table) => !earlier.includes(table));
}

/**
 * Whether a compensation may void the rows that another step has added.
 *
 * @param acquired The tables of later steps. To release their rows says nothing about those of that step.
 */
function mayVoid(compensation: HandlerRun, acquired: readonly string[]): boolean {
	// A write that has changed nothing counts too: another saga may have been first.
	const writes = compensation.transactions.flatMap(({ statements }) =>
		statements.filter(isWriteOfApp),
	);
	return writes.some(
		(write) =>
			!acquired.includes(write.shape.target as string) ||
			(write.shape.verb === 'update' && changesState(write)),
	);
}

/** An audit log also records the attempts that fail. */
function onlyAudits(run: HandlerRun): boolean {
	return (
		onlyAdds(run) && run.transactions.flatMap(writesOf).every(({ shape }) => shape.known[0]?.isLog)
	);
}

function readsAny({ transactions }: HandlerRun, tables: readonly string[]): boolean {
	return transactions.some(({ statements }) =>
		statements.some(({ shape }) => shape.tables.some((table) => tables.includes(table))),
	);
}

/** The tables that a run has tried to change. */
function sharesDatabase(one: HandlerRun, other: HandlerRun): boolean {
	return (
		one.service === other.service ||
		one.transactions.some(({ database }) => database === other.transactions[0]?.database)
	);
}

function tablesOf({ transactions }: HandlerRun): readonly string[] {
	return transactions.flatMap(({ statements }) =>
		statements.flatMap(({ shape }) => (shape.isPlatform ? [] : (shape.target ?? []))),
	);
}

function suspicionOf(failed: HandlerRun, write: RecordedStatement): Suspicion {
	const error = errorOf(failed.end) as Error & { readonly code: string };
	const writer = write.transaction.run as HandlerRun;
	// The step or the call in the handler's own code.
	const action = callersOf(writer).at(-2)?.cause;
	return {
		check: 'partial-effect',
		name: failed.isSaga
			? `suspected missing compensation in ${failed.name}`
			: `${failed.name} fails, but leaves writes`,
		isCertain: !failed.isSaga,
		summary: `${failed.name} failed with '${error.code}', so its caller believes that nothing took effect. But ${writer.name} had written '${write.shape.target}', and nothing undid that.`,
		lines: [
			{ role: failed.isSaga ? 'step' : 'called', sites: [action?.site], isOwn: true },
			{ role: 'written', sites: [write.site, write.transaction.site], isOwn: false },
			{ role: 'failed', sites: [error], isOwn: false },
		],
		remedy: failed.isSaga
			? 'Give the step a compensation.'
			: 'Use a saga with a compensation, or `atomic`, or emit an event in the transaction.',
		runs: [writer, failed],
		atMs: failed.end?.atMs as number,
	};
}
