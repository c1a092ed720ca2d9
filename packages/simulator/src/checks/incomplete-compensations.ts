import { assignedValue, conditionHas } from '../recording/assignments.ts';
import { concernOtherRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import { type RecordedStatement, tableOf, writesOf } from '../recording/records.ts';
import { type Compensated, compensatedByStep, storyOfUndo } from './compensated-steps.ts';
import { movedColumnsOf } from './counters.ts';
import type { Endings } from './endings.ts';
import { mentions, movementsOf, occupyingColumnsOf } from './guesses.ts';
import { certainChangeOf, type Movement, reverses } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** A counter that a step has moved, or a column with which it has occupied a row. */
interface Moved extends Movement {
	readonly column: string;
}

/**
 * Finds compensations that undo some writes of their step, but never move one of its counters back, or free a row that it
 * has occupied. A counter that no handler ever moves back, such as that of invoice numbers, needs no compensation.
 */
export function incompleteCompensations(
	{ runs, traits }: Recording,
	endings: Endings,
): Suspicion[] {
	return compensatedByStep(runs).flatMap((same) => {
		const [first, ...others] = same.filter(({ miss }) => miss === undefined);
		if (first === undefined) return [];
		const movements = endings.traces.flatMap((traceId) => endings.inTrace(traceId));
		const deletes = first.undo.some(({ shape }) => shape.verb === 'delete');
		const kept = keptBy(first, endings).find((moved) => {
			// A foreign key may have freed the row.
			if (deletes && traits.declarationOf(moved.resource)?.hasActionOnDelete) return false;
			const reversals = movements.filter(
				(other) => reverses(other, moved) && other.write.shape.assigned.includes(moved.column),
			);
			return (
				reversals.length > 0 &&
				!reversals.some((reversal) => takesOver(reversal, first)) &&
				others.every((other) => keptBy(other, endings).some((one) => isSame(one, moved)))
			);
		});
		return kept === undefined ? [] : suspicionOf(first, kept);
	});
}

/** The counters of a step that nothing in its trace may have moved back. */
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
	const table = tableOf(write);
	const movementOf = (resource: string, column: string): readonly Moved[] =>
		movementsOf(write)
			.filter((movement) => movement.resource === resource)
			.map((movement) => ({ ...movement, column }));
	return [
		...movedColumnsOf(write).flatMap((column) => movementOf(`${table} ${column}`, column)),
		...occupyingColumnsOf(write).flatMap((column) => movementOf(table, column)),
	];
}

function mayRestore(later: RecordedStatement, { write, resource, column }: Moved): boolean {
	const { verb, assigned } = later.shape;
	if (tableOf(later) !== tableOf(write) || concernOtherRows(later, write, () => true)) return false;
	if (verb === 'delete') return true;
	// A row that is free again may keep its last holder.
	if (resource === tableOf(write)) return verb === 'update';
	const isSameWay = certainChangeOf(later, column) * certainChangeOf(write, column) > 0;
	return assigned.includes(column) && !isSameWay;
}

/** Whether other work may move the counter for the rows that a compensation has marked, as a sweeper of expired holds does. */
function takesOver({ write }: Movement, { undo }: Compensated): boolean {
	const marks = undo.filter(({ shape }) => shape.verb === 'update');
	return write.transaction.statements.some((one) =>
		marks.some(
			(mark) =>
				mark.shape.target !== write.shape.target &&
				one.shape.tables.includes(mark.shape.target as string) &&
				mark.shape.assigned.some((column) => mayLookFor(one, mark, column)) &&
				!concernOtherRows(one, mark),
		),
	);
}

/** A query for another state, such as the next one who is `waiting`, does not find the marked rows. */
function mayLookFor(query: RecordedStatement, mark: RecordedStatement, column: string): boolean {
	const { condition } = query.shape;
	const state = assignedValue(mark, column);
	const namesStates = new RegExp(`\\b${column} ?(?:=|in\\b)`).test(condition);
	return typeof state === 'string' && namesStates
		? conditionHas(query, state)
		: mentions(condition, column);
}

function isSame(one: Movement, other: Movement): boolean {
	return one.resource === other.resource && one.direction === other.direction;
}

function suspicionOf(compensated: Compensated, { write, column }: Moved): Suspicion {
	const { step, writer, failed } = compensated;
	return {
		check: 'partial-effect',
		name: `the compensation of '${step.target}' in ${failed.name} is incomplete`,
		summary: `${failed.name} failed after ${writer.name} had changed '${write.shape.target}.${column}'. The compensation ran, but did not change it back.`,
		lines: [
			{ role: 'step', sites: [step.site], isOwn: true },
			{ role: 'compensation', sites: [step.compensationSite], isOwn: true },
			{ role: 'written', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy: 'Undo every write of the step in its compensation.',
		...storyOfUndo(compensated),
	};
}
