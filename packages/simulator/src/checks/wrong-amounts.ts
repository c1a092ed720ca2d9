import type { Recording } from '../recording/recording.ts';
import { type RecordedStatement, tableOf, writesOf } from '../recording/records.ts';
import { type Compensated, compensatedByStep, storyOfUndo } from './compensated-steps.ts';
import { movedColumnsOf } from './counters.ts';
import type { Endings } from './endings.ts';
import { certainChangeOf } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** A counter that a step has moved. */
interface Moved {
	readonly compensated: Compensated;
	readonly write: RecordedStatement;
	readonly column: string;
}

/** Both amounts are positive. */
interface Mismatch extends Moved {
	readonly undo: RecordedStatement;
	readonly moved: number;
	readonly movedBack: number;
}

/** Sums of fractions are not exact. */
const TOLERANCE = 1e-6;

/** Finds compensations that move a counter back by more than their whole saga has moved it, or by less than its steps have. */
export function wrongAmounts({ runs }: Recording, endings: Endings): Suspicion[] {
	const groups = compensatedByStep(runs);
	const ofSteps = new Set(groups.flat().flatMap(writesOfStep));
	return groups.flatMap((same) => {
		const [wrong] = same
			.flatMap((compensated) =>
				writesOfStep(compensated).flatMap((write) =>
					movedColumnsOf(write).map((column) => ({ compensated, write, column })),
				),
			)
			.flatMap((moved) => mismatchOf(moved, ofSteps, endings) ?? []);
		return wrong === undefined ? [] : suspicionOf(wrong);
	});
}

function writesOfStep({ writer }: Compensated): readonly RecordedStatement[] {
	return writer.transactions.flatMap(writesOf);
}

/**
 * Compares sums, because one compensation may undo several steps, and an event or a job may undo the rest.
 *
 * @param ofSteps The writes of all steps that were compensated.
 */
function mismatchOf(
	counter: Moved,
	ofSteps: ReadonlySet<RecordedStatement>,
	endings: Endings,
): Mismatch | undefined {
	const { compensated, write, column } = counter;
	const direction = Math.sign(certainChangeOf(write, column));
	const changeOf = (one: RecordedStatement): number =>
		direction * certainChangeOf(one, column) * (one.changes ?? 0);
	const sumOf = (writes: readonly RecordedStatement[]): number =>
		writes.reduce((sum, one) => sum + Math.abs(changeOf(one)), 0);
	const all = endings
		.tracesOf(write)
		.flatMap((traceId) => endings.writesIn(traceId))
		.filter((one) => tableOf(one) === tableOf(write) && one.shape.assigned.includes(column))
		.filter(({ changes, error }) => changes !== 0 && error === undefined);
	if (all.some((one) => !changeOf(one))) return undefined;
	const [forth, back] = [
		all.filter((one) => changeOf(one) > 0),
		all.filter((one) => changeOf(one) < 0),
	];
	const undos = back.filter((one) => compensated.undo.includes(one));
	const isMatched = (one: RecordedStatement): boolean =>
		all.some((other) => changeOf(other) === -changeOf(one));
	const undo = undos.findLast((one) => !isMatched(one)) ?? undos.at(-1);
	if (undo === undefined) return undefined;
	// A transfer moves the counter in both directions, and so does its compensation.
	const ofStep = all.filter((one) => writesOfStep(compensated).includes(one));
	const netOf = (writes: readonly RecordedStatement[]): number =>
		Math.abs(writes.reduce((sum, one) => sum + changeOf(one), 0));
	const ofUndo = all.filter((one) => compensated.undo.includes(one));
	const isUnbalanced = netOf(ofUndo) > TOLERANCE && netOf(all) > TOLERANCE;
	if (netOf(ofStep) < TOLERANCE && isUnbalanced && !isMatched(undo))
		return { ...counter, undo, moved: changeOf(write), movedBack: sumOf(undos) };
	if (sumOf(undos) > sumOf(forth) + TOLERANCE)
		return { ...counter, undo, moved: sumOf(forth), movedBack: sumOf(undos) };
	// Then another step lacks the amount.
	if (isMatched(write)) return undefined;
	const [moved, movedBack] = [sumOf(forth.filter((one) => ofSteps.has(one))), sumOf(back)];
	return movedBack < moved - TOLERANCE ? { ...counter, undo, moved, movedBack } : undefined;
}

function suspicionOf({ compensated, write, undo, column, moved, movedBack }: Mismatch): Suspicion {
	const { step, failed } = compensated;
	return {
		check: 'partial-effect',
		name: `the compensation of '${step.target}' in ${failed.name} has the wrong amount`,
		summary: `${failed.name} failed after it had changed '${write.shape.target}.${column}' by ${moved}. Its compensations changed it back by ${movedBack}.`,
		lines: [
			{ role: 'step', sites: [step.site], isOwn: true },
			{ role: 'compensation', sites: [step.compensationSite], isOwn: true },
			{ role: 'moved', sites: [write.site, write.transaction.site], isOwn: true },
			{ role: 'moved back', sites: [undo.site, undo.transaction.site], isOwn: true },
		],
		remedy:
			'Give back exactly what the step has taken. If it computes that amount, return it for the compensation.',
		...storyOfUndo(compensated),
	};
}
