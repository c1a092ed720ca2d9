import {
	type HandlerRun,
	type RecordedStatement,
	tableOf,
	writesOf,
} from '../../recording/records.ts';
import { assignedValue } from '../../recording/statements/assignments.ts';
import { concernOtherRows } from '../../recording/statements/identifiers.ts';
import { isState } from '../../recording/values.ts';
import { countersOf } from '../counters.ts';
import { movementsOf, reverses } from '../movements.ts';

/**
 * Finds the runs of a saga that a later step has undone in the place of a compensation, and the runs that have done so.
 * A run is undone if all its counters have moved back, and at least one of its rows is deleted or has another state.
 */
export function undoneByHand(family: readonly HandlerRun[]): ReadonlySet<HandlerRun | undefined> {
	const writesIn = ({ transactions }: HandlerRun) => transactions.flatMap(writesOf);
	const changes = family
		.flatMap(writesIn)
		.filter(({ shape }) => shape.verb === 'delete' || shape.assigned.length > 0);
	const undoOf = (write: RecordedStatement) => changes.find((later) => undoes(later, write));
	return new Set(
		family.flatMap((run) => {
			const undos = writesIn(run).map((write) => ({ write, undo: undoOf(write) }));
			const undoers = undos.flatMap(({ undo }) => undo?.transaction.run ?? []);
			const keepsCounter = undos.some(({ write, undo }) => !undo && countersOf(write).length > 0);
			return undoers.length === 0 || keepsCounter ? undoers : [run, ...undoers];
		}),
	);
}

function undoes(later: RecordedStatement, write: RecordedStatement): boolean {
	if (later.order < write.order || later.transaction === write.transaction) return false;
	if (tableOf(later) !== tableOf(write) || concernOtherRows(later, write, () => true)) return false;
	if (movementsOf(later).some((one) => movementsOf(write).some((other) => reverses(one, other))))
		return true;
	const values = later.shape.assigned.map((column) => assignedValue(later, column));
	return countersOf(write).length === 0 && (later.shape.verb === 'delete' || values.some(isState));
}
