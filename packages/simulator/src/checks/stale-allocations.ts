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

/** A query for the values of one column that are taken, or for the largest one. */
const TAKEN =
	/^select (?:distinct |coalesce\()?(max\()?(?:\w+\.)?(\w+)(?:\)[^()]*\)?[^,()]*)? from /;

interface Load {
	readonly query: RecordedStatement;
	readonly column: string;
	readonly isMaximum: boolean;
}

/** Finds processes that choose a free value, such as the next number, from a copy in memory, so that two choose the same. */
export function staleAllocations({ transactions }: Recording): Suspicion[] {
	const loads = transactions.flatMap(({ statements }) => statements.flatMap(loadsOf));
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
	const [, maximum, column] = TAKEN.exec(query.shape.text) ?? [];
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
	const alike = since.filter((one) => one.shape === insert.shape && isInScope(one, load.query));
	const { own = [], others = [] } = Object.groupBy(alike, ({ transaction }) =>
		transaction.machine === insert.transaction.machine ? 'own' : 'others',
	);
	// Otherwise the query may have nothing to do with choosing a value.
	if (!own.some((one) => isInSameCall(load.query, one))) return undefined;
	const isGone = (row: RecordedStatement): boolean =>
		since.some(
			(one) => one.order > row.order && one.shape.verb !== 'insert' && concernSameRows(one, row),
		);
	const place = insertedValues(insert, load.column).findIndex((value, index) => {
		const hasIt = (one: RecordedStatement) => insertedValues(one, load.column)[index] === value;
		if (own.some(hasIt) || !others.some(hasIt) || isKnownTo(insert, value)) return false;
		return !load.isMaximum || countsUp(load, value, own.length);
	});
	if (place === -1) return undefined;
	const valueIn = (one: RecordedStatement) => insertedValues(one, load.column)[place];
	return others.find((one) => valueIn(one) === valueIn(insert) && !isGone(one));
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

/** Whether a value continues the loaded maximum. A transaction that runs again skips a number. */
function countsUp({ query }: Load, value: unknown, taken: number): boolean {
	const step = Number(value) - Number(Object.values(query.rows?.[0] ?? {})[0] ?? 0);
	return step > taken && step <= 2 * (taken + 1);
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
