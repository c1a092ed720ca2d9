import { concernOtherRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type HandlerRun,
	isWriteOfApp,
	type RecordedStatement,
	type RecordedTransaction,
	writesOf,
} from '../recording/records.ts';
import { mentions } from '../recording/sql-shape.ts';
import { isQuantity, scalarsIn } from '../recording/values.ts';
import type { Suspicion } from './suspicion.ts';

const SUM = /^select [^?]*\bsum ?\(/;
/** Such a sum is meant to cover all rows. */
const CUMULATIVE = /balance|lifetime|cumul|running/;
/** Unlike `seen_at`, such a column says that its row has been counted. */
const MARK = /_id$|invoice|bill|settle|paid|process/;

/**
 * Finds handlers that sum rows and then mark them, but whose sum includes those that are marked already: an invoice bills
 * the charges of earlier invoices again.
 */
export function recountedRows({ transactions }: Recording): Suspicion[] {
	return transactions.flatMap((transaction) => {
		const { run, statements } = transaction;
		if (run === undefined || writesOf(transaction).length === 0) return [];
		const idle = statements.filter((one) => isWriteOfApp(one) && one.changes === 0);
		return idle.flatMap((marking) => {
			const column = markOf(marking);
			if (column === undefined) return [];
			const sums = statements.filter((one) => sumsRowsOf(one, marking));
			const sum = sums.at(-1);
			// A statement may show a lifetime total beside the open amount.
			if (sum === undefined || sums.some(({ shape }) => mentions(shape.text, column))) return [];
			if (statements.some(({ shape }) => CUMULATIVE.test(shape.text))) return [];
			return isStored(sum, transaction) ? suspicionOf(run, { sum, marking, column }) : [];
		});
	});
}

/** The column that an update sets in the rows where it is null. */
function markOf({ shape: { verb, assigned, condition } }: RecordedStatement): string | undefined {
	if (verb !== 'update') return undefined;
	return assigned.find(
		(column) => MARK.test(column) && new RegExp(`\\b${column} is null\\b`).test(condition),
	);
}

/** Whether a query sums the rows of a later update, by the same keys. */
function sumsRowsOf(query: RecordedStatement, update: RecordedStatement): boolean {
	const { text, tables, condition } = query.shape;
	if (query.order > update.order || !SUM.test(text)) return false;
	if (tables.length !== 1 || tables[0] !== update.shape.target) return false;
	const terms = (where: string) =>
		where
			.replace(/^ ?where /, '')
			.trim()
			.split(' and ');
	const unmarked = terms(update.shape.condition).filter((term) => !term.endsWith(' is null'));
	return (
		unmarked.every((term) => terms(condition).includes(term)) && !concernOtherRows(query, update)
	);
}

/** Whether a sum is positive, and a later insert has a number at least as large. */
function isStored(sum: RecordedStatement, transaction: RecordedTransaction): boolean {
	const [total = 0] = scalarsIn(sum.rows).map(Number).filter(isQuantity);
	return (
		total > 0 &&
		writesOf(transaction)
			.filter(({ order, shape }) => order > sum.order && shape.verb === 'insert')
			.some(({ statement }) =>
				statement.values.some((value) => isQuantity(value) && value >= total),
			)
	);
}

function suspicionOf(
	run: HandlerRun,
	found: {
		readonly sum: RecordedStatement;
		readonly marking: RecordedStatement;
		readonly column: string;
	},
): Suspicion {
	const { sum, marking, column } = found;
	return {
		check: 'repeated-effect',
		name: `${run.name} sums rows that it has already processed`,
		summary: `${run.name} summed rows of '${marking.shape.target}', and then found none of them without '${column}'. So an earlier run has counted them too.`,
		lines: [
			{ role: 'summed', sites: [sum.site], isOwn: true },
			{ role: 'marked', sites: [marking.site], isOwn: true },
		],
		remedy: `Add \`${column} is null\` to the condition of the sum.`,
		runs: [run],
		atMs: marking.transaction.committedMs as number,
	};
}
