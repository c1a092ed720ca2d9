import { HistoryError } from './history-error.ts';
import type { Operation } from './operation.ts';

/**
 * Rejects a history that no clients can have seen: a response before its call, an `ok` that never
 * returned, a time that is not a number, or a process with two concurrent operations. An operation
 * of unknown outcome may stay in progress forever, so it may overlap with later ones of its
 * process.
 *
 * @throws {HistoryError} that names the operation by its index in the history
 */
export function checkWellFormed(history: readonly Operation[]): void {
	history.forEach(checkTimes);
	const byProcess = Map.groupBy(history.keys(), (index) => history[index]?.process);
	for (const own of byProcess.values()) checkOneAtATime(history, own);
}

function checkTimes({ calledAt, returnedAt, outcome }: Operation, index: number): void {
	if (!Number.isFinite(calledAt) || Number.isNaN(returnedAt)) {
		throw new HistoryError(`operation ${index} has a time that is not a number`, undefined, index);
	}
	if (returnedAt < calledAt) {
		throw new HistoryError(`operation ${index} returned before it was called`, undefined, index);
	}
	if (outcome === 'ok' && returnedAt === Infinity) {
		throw new HistoryError(`operation ${index} is ok, but never returned`, undefined, index);
	}
}

function checkOneAtATime(history: readonly Operation[], indexes: readonly number[]): void {
	const responded = indexes
		.map((index) => ({ index, operation: history[index] as Operation }))
		.filter(({ operation }) => operation.outcome !== 'unknown')
		.sort((a, b) => compareSpans(a.operation, b.operation));
	for (const [at, { index, operation }] of responded.entries()) {
		const before = responded[at - 1];
		if (before !== undefined && before.operation.returnedAt > operation.calledAt) {
			const { process } = operation;
			const problem = `process ${process} called operation ${index} while its operation ${before.index} was in progress`;
			throw new HistoryError(
				`${problem}; one process runs one operation at a time`,
				undefined,
				index,
			);
		}
	}
}

/** Sorts by call, then by return: the order in which a process ran its operations. */
export function compareSpans(a: Operation, b: Operation): number {
	if (a.calledAt !== b.calledAt) return a.calledAt - b.calledAt;
	return a.returnedAt === b.returnedAt ? 0 : a.returnedAt - b.returnedAt;
}
