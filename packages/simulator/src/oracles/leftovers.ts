import { isDeclaredError } from 'flotilla';
import {
	callersOf,
	errorOf,
	type HandlerRun,
	isCompensation,
	outermostOf,
} from '../recording/records.ts';
import type { Step } from './dispatcher.ts';
import type { VolatileFields } from './facts.ts';
import type { Execution } from './reference-run.ts';
import { columnsOf } from './tables.ts';

/** A value of an earlier row that a rejected command has not restored. */
export interface Leftover {
	/** The rejected command. */
	readonly run: HandlerRun;
	/** The handler that has written the value. */
	readonly writer: HandlerRun;
	readonly field: string;
	readonly value: unknown;
}

interface Write {
	readonly step: Step;
	readonly field: string;
	readonly before: unknown;
	readonly after: unknown;
}

/**
 * Finds the values that a rejected command has changed on its way, and that nothing has changed back. Rows that it has added
 * do not count. Nor does what its last step or a compensation writes, which is how an app records a failure.
 */
export function leftoversIn(execution: Execution, volatile: VolatileFields): readonly Leftover[] {
	const { runs } = execution;
	const rejected = runs.filter(({ end }) => isDeclaredError(errorOf(end)));
	return writesByCell(execution).flatMap(([first, ...later]) => {
		if (first === undefined || volatile.has(first.field) || !staysChanged(first, later)) return [];
		const writer = first.step.run;
		const run = outermostOf(writer);
		if (compensates(first.step) || !rejected.some(({ key }) => key === run.key)) return [];
		const own = callersOf(writer);
		const hasGoneOn = runs
			.slice(runs.indexOf(writer))
			.filter((one) => one.key !== run.key && outermostOf(one).key === run.key)
			.some((one) => !own.includes(one) && !isCompensation(one));
		return hasGoneOn ? { run, writer, field: first.field, value: (later[0] ?? first).after } : [];
	});
}

/** Whether nothing has undone a write, or a compensation has undone it by another amount. */
function staysChanged({ before, after }: Write, [undo, other]: readonly Write[]): boolean {
	if (undo === undefined) return true;
	if (other !== undefined || !compensates(undo.step) || undo.after === before) return false;
	if (typeof before !== 'number' || typeof after !== 'number' || typeof undo.after !== 'number')
		return false;
	// A version grows both times, and a fraction may be rounded.
	return (after - before) * (undo.after - after) < 0 && Math.abs(undo.after - before) > 1e-6;
}

function compensates({ transactions }: Step): boolean {
	return transactions.some(({ run }) => run !== undefined && isCompensation(run));
}

/** Only for the rows that existed before the execution. */
function writesByCell({ steps, changes }: Execution): readonly (readonly Write[])[] {
	const cells = new Map<string, Write[]>();
	for (const change of changes.filter(({ before }) => before !== undefined))
		for (const column of columnsOf(change))
			cells.set(`${change.table}.${column} ${change.key}`, []);
	for (const step of steps) {
		for (const change of step.changes) {
			for (const column of columnsOf(change)) {
				const field = `${change.table}.${column}`;
				const values = { before: change.before?.[column], after: change.after?.[column] };
				cells.get(`${field} ${change.key}`)?.push({ step, field, ...values });
			}
		}
	}
	return [...cells.values()];
}
