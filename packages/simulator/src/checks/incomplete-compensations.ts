import type { Recording } from '../recording/recording.ts';
import { type RecordedStatement, tableOf, writesOf } from '../recording/records.ts';
import { type Compensated, compensatedByStep } from './compensated-steps.ts';
import { countersOf } from './counters.ts';
import type { Endings } from './endings.ts';
import { type Movement, movementsOf, reverses } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** A counter that a step has moved. */
interface Moved extends Movement {
	readonly column: string;
}

/**
 * Finds compensations that undo some writes of their step, but never move one of its counters back. A counter that no
 * handler ever moves back, such as that of invoice numbers, needs no compensation.
 */
export function incompleteCompensations({ runs }: Recording, endings: Endings): Suspicion[] {
	return compensatedByStep(runs).flatMap((same) => {
		const [first, ...others] = same.filter(({ miss }) => miss === undefined);
		if (first === undefined) return [];
		const kept = keptBy(first, endings).find(
			(moved) =>
				others.every((other) => keptBy(other, endings).some((one) => isSame(one, moved))) &&
				endings.traces.some((traceId) =>
					endings.inTrace(traceId).some((other) => reverses(other, moved)),
				),
		);
		return kept === undefined ? [] : suspicionOf(first, kept);
	});
}

/** The counters of a step that nothing in its trace has touched afterwards. */
function keptBy({ writer }: Compensated, endings: Endings): readonly Moved[] {
	return writer.transactions
		.flatMap(writesOf)
		.flatMap(movedBy)
		.filter((moved) =>
			endings
				.tracesOf(moved.write)
				.flatMap((traceId) => endings.writesIn(traceId))
				.every((later) => later.order <= moved.write.order || !mayRestore(later, moved)),
		);
}

function movedBy(write: RecordedStatement): readonly Moved[] {
	return countersOf(write).flatMap((column) =>
		movementsOf(write)
			.filter(({ resource }) => resource === `${tableOf(write)} ${column}`)
			.map((movement) => ({ ...movement, column })),
	);
}

function mayRestore(later: RecordedStatement, { write, column }: Moved): boolean {
	const { verb, assigned } = later.shape;
	return tableOf(later) === tableOf(write) && (verb === 'delete' || assigned.includes(column));
}

function isSame(one: Movement, other: Movement): boolean {
	return one.resource === other.resource && one.direction === other.direction;
}

function suspicionOf({ step, writer, failed }: Compensated, { write, column }: Moved): Suspicion {
	return {
		check: 'partial-effect',
		name: `the compensation of '${step.target}' in ${failed.name} is incomplete`,
		summary: `${failed.name} failed after ${writer.name} had changed '${write.shape.target}.${column}'. The compensation ran, but did not change it back.`,
		lines: [
			{ role: 'step', sites: [step.site], isOwn: true },
			{ role: 'written', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy: 'Undo every write of the step in its compensation.',
		runs: [writer, failed],
		atMs: failed.end?.atMs as number,
	};
}
