import { concernSameRows, parametersOf } from '../recording/identifiers.ts';
import { insertedValues } from '../recording/inserted-values.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type HandlerRun,
	outermostOf,
	type RecordedStatement,
	writesByTable,
} from '../recording/records.ts';
import { scalarsIn } from '../recording/values.ts';
import type { Suspicion } from './suspicion.ts';

/** Queries for the largest value of a column, and for all that are taken. */
const MAXIMUM = /^select [^,]*?\bmax\((?:\w+\.)?(\w+)\)/;
const COLUMN = /^select (?:\w+\.)?(\w+)(?: as \w+)? from /;

interface Load {
	readonly query: RecordedStatement;
	readonly column: string;
	readonly isMaximum: boolean;
}

/** Finds processes that choose a free value, such as the next number, from a copy in memory, so that two choose the same. */
export function staleAllocations({ transactions }: Recording): Suspicion[] {
	// A variable outlives a transaction that runs again.
	const loads = transactions.flatMap(({ before = [], statements }) =>
		[...before, ...statements].flatMap(loadsOf),
	);
	return writesByTable(transactions).flatMap((writes) =>
		writes.flatMap((insert, index) => {
			if (insert.shape.verb !== 'insert' || insert.transaction.run === undefined) return [];
			const load = loads.findLast((one) => precedes(one, insert));
			// `LostUpdates` has the races within one call.
			if (load === undefined || isInSameCall(load.query, insert)) return [];
			const since = writes.slice(0, index).filter(({ order }) => order > load.query.order);
			const other = duplicateOf(insert, load, since);
			return other === undefined ? [] : suspicionOf(load, other, insert);
		}),
	);
}

function loadsOf(query: RecordedStatement): readonly Load[] {
	if (query.shape.isPlatform || query.shape.tables.length !== 1) return [];
	const maximum = MAXIMUM.exec(query.shape.text)?.[1];
	const column = maximum ?? COLUMN.exec(query.shape.text)?.[1];
	if (column === undefined) return [];
	// A query for one row by its key says nothing about the others.
	if (maximum === undefined && parametersOf(query).length > 0) return [];
	return [{ query, column, isMaximum: maximum !== undefined }];
}

function precedes({ query }: Load, insert: RecordedStatement): boolean {
	return (
		query.order < insert.order &&
		query.transaction.machine === insert.transaction.machine &&
		query.transaction.service === insert.transaction.service &&
		query.shape.tables[0] === insert.shape.target &&
		isInScope(insert, query)
	);
}

/** Whether a row belongs to those that a query selects, such as the invoices of one year. */
function isInScope(insert: RecordedStatement, query: RecordedStatement): boolean {
	return parametersOf(query).every((key) => insert.statement.values.map(String).includes(key));
}

function isInSameCall(query: RecordedStatement, insert: RecordedStatement): boolean {
	const { run } = query.transaction;
	return run?.traceId === insert.transaction.run?.traceId;
}

/** Returns the insert with which another process has taken the same value, if its row is still there. */
function duplicateOf(
	insert: RecordedStatement,
	load: Load,
	since: readonly RecordedStatement[],
): RecordedStatement | undefined {
	const alike = since.filter(
		(one) => one.shape.text === insert.shape.text && isInScope(one, load.query),
	);
	const { own = [], others = [] } = Object.groupBy(alike, ({ transaction }) =>
		transaction.machine === insert.transaction.machine ? 'own' : 'others',
	);
	// Otherwise the query may have nothing to do with choosing a value.
	if (!own.some((one) => isInSameCall(load.query, one))) return undefined;
	if (hasOwnMark(insert, own, others)) return undefined;
	const valuesOf = (one: RecordedStatement) => insertedValues(one, load.column);
	// An insert that does not name its columns may have the value at any place.
	for (const [place, value] of valuesOf(insert).entries()) {
		const earlier = own.map((one) => valuesOf(one)[place]);
		if (earlier.includes(value) || (load.isMaximum && !countsUp(value, earlier))) continue;
		const other = others.find((one) => valuesOf(one)[place] === value && !isChangedBy(since, one));
		if (other !== undefined && !isKnownTo(insert, value)) return other;
	}
	return undefined;
}

function isChangedBy(writes: readonly RecordedStatement[], row: RecordedStatement): boolean {
	return writes.some(
		(one) => one.order > row.order && one.shape.verb !== 'insert' && concernSameRows(one, row),
	);
}

/** Whether a handler has got a value from its caller, from a query or from a call. */
function isKnownTo({ transaction }: RecordedStatement, value: unknown): boolean {
	const run = transaction.run as HandlerRun;
	const sources = [run, outermostOf(run)].flatMap(({ input, transactions, actions }) => [
		input,
		...transactions.flatMap(({ statements }) =>
			statements.flatMap(({ shape, rows }) => (shape.verb === 'select' ? [rows] : [])),
		),
		...actions.map(({ end }) => end),
	]);
	return value === undefined || sources.some((one) => scalarsIn(one).includes(value));
}

/** Whether a number continues earlier ones. A transaction that runs again skips a number. */
function countsUp(value: unknown, earlier: readonly unknown[]): boolean {
	const step = Number(value) - Math.min(...earlier.map(Number));
	return step >= earlier.length && step <= 2 * earlier.length + 1;
}

/** Whether a process marks its rows with its own value, so that its numbers need only be unique among those. */
function hasOwnMark(
	insert: RecordedStatement,
	own: readonly RecordedStatement[],
	others: readonly RecordedStatement[],
): boolean {
	return insert.statement.values.some((value, index) => {
		const hasIt = ({ statement }: RecordedStatement) => statement.values[index] === value;
		return (
			typeof value === 'string' &&
			own.every(hasIt) &&
			!others.some(hasIt) &&
			!isKnownTo(insert, value)
		);
	});
}

function suspicionOf(
	{ query, column }: Load,
	other: RecordedStatement,
	insert: RecordedStatement,
): Suspicion {
	const { machine, site, committedMs } = insert.transaction;
	const run = insert.transaction.run as HandlerRun;
	return {
		check: 'stale-cache',
		name: `${run.name} hands out a value from a stale copy`,
		summary: `${machine} read '${column}' of '${insert.shape.target}' once, and later chose a value without reading again. ${other.transaction.machine} had taken that value in between.`,
		lines: [
			{ role: 'read', sites: [query.site, query.transaction.site], isOwn: true },
			{ role: 'taken again', sites: [insert.site, site], isOwn: true },
		],
		remedy:
			'Each instance has its own memory. Read in the transaction that inserts, or let the database generate the value.',
		runs: [run, other.transaction.run, query.transaction.run].filter((one) => one !== undefined),
		atMs: committedMs as number,
	};
}
