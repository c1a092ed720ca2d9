import type { Recording } from '../recording/recording.ts';
import { type RecordedStatement, tableOf, writesOf } from '../recording/records.ts';
import { type Compensated, compensatedByStep, storyOfUndo } from './compensated-steps.ts';
import { movedColumnsOf } from './counters.ts';
import type { Endings } from './endings.ts';
import { certainChangeOf } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** A counter that a step has moved, and that its compensation has moved back. All amounts are positive. */
interface Reversal {
	readonly compensated: Compensated;
	readonly write: RecordedStatement;
	readonly undo: RecordedStatement;
	readonly column: string;
	/** By the whole saga: one compensation may undo several steps. */
	readonly moved: number;
	readonly movedBack: number;
}

/** Sums of fractions are not exact. */
const TOLERANCE = 1e-6;

/**
 * Finds compensations that move a counter back by more than their saga has moved it, or by one amount whatever that was.
 * Any other smaller amount may be a fee.
 */
export function wrongAmounts({ runs }: Recording, endings: Endings): Suspicion[] {
	return compensatedByStep(runs).flatMap((same) => {
		const reversals = same.flatMap((compensated) => reversalsOf(compensated, endings));
		const wrong =
			reversals.find(({ moved, movedBack }) => movedBack > moved + TOLERANCE) ??
			[...Map.groupBy(reversals, counterOf).values()]
				.find(isFixed)
				?.find(({ moved, movedBack }) => movedBack < moved - TOLERANCE);
		return wrong === undefined ? [] : suspicionOf(wrong);
	});
}

function counterOf({ write, column }: Reversal): string {
	return `${tableOf(write)} ${column} ${certainChangeOf(write, column) > 0}`;
}

/** Both the step and the whole saga must have had other amounts: a fixed deposit may stand beside a price that stays. */
function isFixed(reversals: readonly Reversal[]): boolean {
	const countOf = (amountOf: (reversal: Reversal) => number) =>
		new Set(reversals.map(amountOf)).size;
	return (
		countOf(({ movedBack }) => movedBack) === 1 &&
		countOf(({ moved }) => moved) > 1 &&
		countOf(({ write, column }) => certainChangeOf(write, column)) > 1
	);
}

function reversalsOf(compensated: Compensated, endings: Endings): Reversal[] {
	return compensated.writer.transactions
		.flatMap(writesOf)
		.flatMap((write) =>
			movedColumnsOf(write).flatMap(
				(column) => reversalOf({ compensated, write, column }, endings) ?? [],
			),
		);
}

/** Returns `undefined` unless all changes of the counter are known. */
function reversalOf(
	step: Pick<Reversal, 'compensated' | 'write' | 'column'>,
	endings: Endings,
): Reversal | undefined {
	const { compensated, write, column } = step;
	const direction = Math.sign(certainChangeOf(write, column));
	const changeOf = (one: RecordedStatement) =>
		direction * certainChangeOf(one, column) * (one.changes ?? 0);
	const all = endings
		.tracesOf(write)
		.flatMap((traceId) => endings.writesIn(traceId))
		.filter((one) => tableOf(one) === tableOf(write) && one.shape.assigned.includes(column))
		.filter(({ changes, error }) => changes !== 0 && error === undefined);
	const undos = all.filter((one) => compensated.undo.includes(one) && changeOf(one) < 0);
	const [undo] = undos;
	if (undo === undefined || all.some((one) => !changeOf(one))) return undefined;
	const sumOf = (writes: readonly RecordedStatement[]) =>
		writes.reduce((sum, one) => sum + Math.abs(changeOf(one)), 0);
	const moved = sumOf(all.filter((one) => changeOf(one) > 0));
	return { ...step, undo, moved, movedBack: sumOf(undos) };
}

function suspicionOf({ compensated, write, undo, column, moved, movedBack }: Reversal): Suspicion {
	const { step, failed } = compensated;
	const whatever = movedBack < moved ? ', as it did after other amounts' : '';
	return {
		check: 'partial-effect',
		name: `the compensation of '${step.target}' in ${failed.name} has the wrong amount`,
		summary: `${failed.name} failed after it had changed '${write.shape.target}.${column}' by ${moved}. The compensation changed it back by ${movedBack}${whatever}.`,
		lines: [
			{ role: 'step', sites: [step.site], isOwn: true },
			{ role: 'moved', sites: [write.site, write.transaction.site], isOwn: true },
			{ role: 'moved back', sites: [undo.site, undo.transaction.site], isOwn: true },
		],
		remedy: 'Return the amount from the step, and let the compensation use that result.',
		...storyOfUndo(compensated),
	};
}
