import type { SqlRow } from 'flotilla/engine';
import type { Recording } from '../../recording/recording.ts';
import { type HandlerRun, type RecordedStatement, writesOf } from '../../recording/records.ts';
import { assignedValue, returnedValue, sumOf } from '../../recording/statements/assignments.ts';
import { concernSameRows, parametersOf } from '../../recording/statements/identifiers.ts';
import { isQuantity, objectsIn, scalarsIn } from '../../recording/values.ts';
import type { Suspicion } from '../suspicion.ts';

/** Two updates of one row in a transaction, with no query for it between them. */
interface Rewrite {
	readonly run: HandlerRun;
	readonly first: RecordedStatement;
	readonly second: RecordedStatement;
	/** The last query for that row before them, with that row alone. */
	readonly read: RecordedStatement;
}

/** Pairs are compared, so a longer transaction is left out. */
const STATEMENTS_MAX = 100;
const ROUNDING = 1e-6;

/**
 * Finds transactions that lose their own update because their input or a query names a row twice, as in a transfer to oneself: both writes
 * add an amount to the number that was read before either.
 */
export function aliasedRows({ transactions }: Recording): Suspicion[] {
	return transactions
		.filter(({ statements }) => statements.length <= STATEMENTS_MAX)
		.map((transaction) => writesOf(transaction).filter(({ shape }) => shape.assigned.length > 0))
		.flatMap((updates) => updates.flatMap((one, index) => rewriteOf(one, updates.slice(0, index))))
		.flatMap((rewrite) => {
			const column = rewrite.second.shape.assigned.find((one) => losesAmount(rewrite, one));
			return column === undefined ? [] : suspicionOf(rewrite, column);
		});
}

function rewriteOf(second: RecordedStatement, earlier: readonly RecordedStatement[]): Rewrite[] {
	const { run, statements } = second.transaction;
	const first = earlier.findLast((one) => concernSameRows(second, one));
	if (run === undefined || first === undefined) return [];
	const read = statements
		.filter(({ order }) => order < second.order)
		.flatMap((one) => (one.rows ?? []).map((row) => narrowed(one, row)))
		.findLast((one) => one.shape.verb === 'select' && concernSameRows(second, one));
	return read === undefined || read.order > first.order ? [] : [{ run, first, second, read }];
}

/** The parameters of a query for several rows say nothing about one of them. */
function narrowed(read: RecordedStatement, row: SqlRow): RecordedStatement {
	if (read.rows?.length === 1) return read;
	return { ...read, statement: { strings: [''], values: [] }, rows: [row] };
}

/**
 * The lines over which a handler loops are in its input, or in the result of a query, such as those of an order.
 *
 * @param step The difference between both writes. All rows of a parent repeat its id, so a running total may add any of them.
 */
function amountsOf({ run, first, second }: Rewrite, step: number): readonly number[] {
	const given = amountsForAlias(second, run.input, run.principal?.subject);
	if (given.length > 0) return given;
	const isStep = (value: unknown): boolean =>
		isQuantity(value) && Math.abs(Math.abs(value) - Math.abs(step)) < ROUNDING;
	const stored = run.transactions
		.flatMap(({ statements }) => statements)
		.filter(({ shape, order }) => !shape.isPlatform && order < first.order)
		.filter(({ rows = [] }) => rows.length > 1 && !scalarsIn(rows).some(isStep))
		.map(({ rows }) => amountsForAlias(second, rows));
	return stored.find(({ length }) => length > 0) ?? [];
}

/** The amounts that a value has beside the ids of a write that it names twice. None if there is no such id. */
function amountsForAlias(
	write: RecordedStatement,
	source: unknown,
	caller?: string,
): readonly number[] {
	const keys = parametersOf(write);
	const idsIn = (fields: readonly unknown[]): readonly string[] =>
		fields
			.filter((value) => typeof value === 'string' || typeof value === 'number')
			.map(String)
			.filter((value) => keys.includes(value));
	const objects = objectsIn(source).map((object) => Object.values(object));
	const given = [...objects.flatMap(idsIn), caller];
	const aliased = keys.filter((id) => given.indexOf(id) !== given.lastIndexOf(id));
	// The amounts of further lines would only match by chance.
	const lines = objects
		.filter((fields) => idsIn(fields).some((id) => aliased.includes(id)))
		.slice(0, 2);
	return lines
		.flat()
		.flatMap((value) =>
			isQuantity(value) && !keys.includes(String(value)) ? Math.abs(value) : [],
		);
}

function losesAmount(rewrite: Rewrite, column: string): boolean {
	const { first, second, read } = rewrite;
	const old = returnedValue(read, column);
	const [between, last] = [first, second].map((write) => assignedValue(write, column));
	if (!isQuantity(old) || !isQuantity(last)) return false;
	const amounts = amountsOf(rewrite, last - Number(between));
	const isAmount = (value: number): boolean =>
		value !== 0 && amounts.some((amount) => Math.abs(amount - Math.abs(value)) < ROUNDING);
	// It may store its input, or stop at zero.
	if (last === 0 || isAmount(last)) return false;
	if (!isAmount(last - old)) return false;
	if (!isQuantity(between))
		return (
			last > old &&
			sumOf(first, column)?.sign === -1 &&
			amounts.every((one) => first.statement.values.includes(one))
		);
	// A debit may include a fee.
	return (isAmount(between - old) || (between < old && old < last)) && !isAmount(last - between);
}

function suspicionOf({ run, first, second, read }: Rewrite, column: string): Suspicion {
	const { site, committedMs } = second.transaction;
	return {
		check: 'lost-update',
		name: `${run.name} overwrites its own write`,
		summary: `${run.name} was given the same row of '${second.shape.target}' twice. It computed '${column}' from the value before both writes, so the second write undid the first.`,
		lines: [
			{ role: 'read', sites: [read.site, site], isOwn: false },
			{ role: 'written', sites: [first.site, site], isOwn: false },
			{ role: 'overwritten', sites: [second.site, site], isOwn: true },
		],
		remedy: 'Compute the new value in SQL, or reject such an input.',
		runs: [run],
		atMs: committedMs as number,
	};
}
