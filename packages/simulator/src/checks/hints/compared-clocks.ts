import type { AnyNode } from 'acorn';
import type { SqlValue } from 'flotilla/engine';
import { afterPhrase, nameAt, nameOf, type Term } from 'flotilla/internal/sql';
import { parsedSql } from '../../database/parsed-sql.ts';
import type { Recording } from '../../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	hasSucceeded,
	type RecordedStatement,
	tableOf,
	writesOf,
} from '../../recording/records.ts';
import { assignedValue } from '../../recording/statements/assignments.ts';
import { bindingsOf } from '../../recording/statements/bindings.ts';
import {
	concernOtherRows,
	identifiersOf,
	namesRows,
	parametersOf,
} from '../../recording/statements/identifiers.ts';
import { fieldKeyOf } from '../../recording/statements/known-table.ts';
import { storedValues, timeOf } from '../../recording/statements/stored-times.ts';
import { scalarsIn } from '../../recording/values.ts';
import type { Suspicion } from '../suspicion.ts';
import { type HandlerSyntax, syntaxOf } from './handler-syntax.ts';

/** A moment at which a machine has read its wall clock. */
interface Reading {
	readonly source: Action | RecordedStatement;
	readonly machine: string;
	readonly wallMs: number;
}

/** A statement that has skipped a change after it compared a stored time with that of the change. */
interface Comparison {
	readonly statement: RecordedStatement;
	readonly column: string;
	readonly own: Reading;
}

/** A time counts as the current one if it is this close to the clock. The skews of faults are far larger. */
const NEAR_MS = 1_000;

/**
 * Finds handlers that drop a change as outdated because its time is before a stored one, although it has happened later. The
 * two times come from the clocks of different machines.
 *
 * @see Kleppmann, Designing Data-Intensive Applications, chapter 8: Timestamps for ordering events
 */
export function comparedClocks({ runs, transactions }: Recording): Suspicion[] {
	const writes = Map.groupBy(transactions.flatMap(writesOf), tableOf);
	return runs
		.filter(hasSucceeded)
		.flatMap(({ transactions }) => transactions.flatMap(({ statements }) => statements))
		.filter((one) => !one.shape.isPlatform && namesRows(one))
		.flatMap((one) =>
			one.shape.verb === 'select' ? comparisonsInCode(one) : comparisonsInSql(one),
		)
		.flatMap((comparison) => {
			const { transaction, shape } = comparison.statement;
			const ofTable = writes.get(`${transaction.database} ${shape.tables[0]}`) ?? [];
			if (keepsOnlyMaximum(comparison, ofTable)) return [];
			const stored = storedReadingOf(comparison, ofTable);
			return stored && isInverted(stored, comparison.own) ? suspicionOf(comparison, stored) : [];
		});
}

/** A write that has changed nothing, with the time of its cause in its condition, or with the time that it would store. */
function comparisonsInSql(statement: RecordedStatement): readonly Comparison[] {
	if (statement.changes !== 0) return [];
	const compared = bindingsOf(statement.statement)
		.filter(({ role }) => role === 'selecting')
		.map(({ value }) => value);
	const { condition } = parsedSql(statement.statement.strings);
	return orderedColumnsIn(condition).flatMap(({ column, isWithInserted }) => {
		const assigned = assignedValue(statement, column);
		const own =
			isWithInserted || compared.includes(assigned as SqlValue)
				? readingOf(assigned, statement)
				: compared.map((value) => readingOfCause(timeOf(value), statement)).find(Boolean);
		return own === undefined ? [] : { statement, column, own };
	});
}

/** Finds comparisons such as `changed_at < ?`, `? >= t.changed_at` and `t.changed_at < excluded.changed_at`. */
function orderedColumnsIn(condition: Term): { column: string; isWithInserted: boolean }[] {
	return condition.flatMap((_, at) => {
		if (afterPhrase(condition, at, '<|<=|>|>=') === -1) return [];
		const left = afterPhrase(condition, at - 3, '_ . _') === at ? at - 3 : at - 1;
		const sides = [left, at + 1].map((index) => ({
			isParameter: condition[index]?.kind === 'parameter',
			isInserted: nameOf(condition[index]) === 'excluded',
			name: nameOf(condition[index]) && nameAt(condition, index)?.name.toLowerCase(),
		}));
		const given = sides.find(({ isParameter, isInserted }) => isParameter || isInserted);
		const column = sides.find((side) => side !== given)?.name;
		return given && column ? { column, isWithInserted: given.isInserted } : [];
	});
}

/** A query after which a subscriber or a job has left its table alone, and whose column its code compares. */
function comparisonsInCode(statement: RecordedStatement): readonly Comparison[] {
	const { transaction, shape, rows = [] } = statement;
	const { cause, input, handler, subscriber, transactions } = transaction.run as HandlerRun;
	const [row, other] = rows;
	if (row === undefined || other !== undefined || cause === undefined) return [];
	if (cause.kind !== 'emit' && cause.kind !== 'enqueue') return [];
	if (transactions.flatMap(writesOf).some((one) => one.shape.target === shape.tables[0])) return [];
	const code = (subscriber ?? handler) as object;
	const hasTime = (value: unknown) => readingOfCause(timeOf(value), statement) !== undefined;
	if (!String(code).includes('emittedAtMs') && !scalarsIn(input).some(hasTime)) return [];
	const own = { source: cause, machine: cause.run.machine, wallMs: cause.wallMs };
	return Object.keys(row)
		.filter((column) => timeOf(row[column]) > own.wallMs)
		.filter((column) => comparesDirectly(code, column))
		.map((column) => ({ statement, column: column.toLowerCase(), own }));
}

/** Whether a handler compares a column with another value, and neither with a sum nor with the current time. */
function comparesDirectly(handler: object, column: string): boolean {
	const syntax = syntaxOf(handler);
	return (syntax?.nodes ?? []).some((node) => {
		if (node.type !== 'BinaryExpression' || !/^[<>]=?$/.test(node.operator)) return false;
		const text = fieldKeyOf(withVariablesOf(node, syntax as HandlerSyntax));
		return mentions(text, fieldKeyOf(column)) && !/[-+]|date(?:\.now)?\(\)/.test(text);
	});
}

/** The text of an expression, followed by the values of the variables that it names, except those that were awaited. */
function withVariablesOf(expression: AnyNode, { nodes, textOf }: HandlerSyntax): string {
	const own = textOf(expression);
	const values = nodes.flatMap((node) =>
		node.type === 'VariableDeclarator' && node.init && mentions(own, textOf(node.id))
			? textOf(node.init)
			: [],
	);
	return [own, ...values.filter((value) => !mentions(value, 'await'))].join(' ');
}

/** Whether JavaScript has a name as a whole word. */
function mentions(code: string, name: string): boolean {
	return code.split(/[^\p{L}\p{N}_]+/u).includes(name);
}

/** Whether a handler writes nothing to a table but the greatest time, which no order of changes affects. */
function keepsOnlyMaximum(
	{ statement, column }: Comparison,
	writes: readonly RecordedStatement[],
): boolean {
	const { name } = statement.transaction.run as HandlerRun;
	const own = [statement, ...writes].filter(
		({ shape, transaction }) => transaction.run?.name === name && shape.assigned.length > 0,
	);
	return own.length > 0 && own.every(({ shape }) => shape.assigned.every((one) => one === column));
}

/** Where the time in a column comes from, by its last write before the comparison. */
function storedReadingOf(
	{ statement, column }: Comparison,
	writes: readonly RecordedStatement[],
): Reading | undefined {
	// A time in a string looks like a key.
	const keys = parametersOf(statement).filter((one) => Number.isNaN(timeOf(one)));
	const write = writes.findLast(
		(one) =>
			one.order < statement.order &&
			(one.shape.verb === 'insert' || one.shape.assigned.includes(column)) &&
			identifiersOf(one).some((key) => keys.includes(key)) &&
			!concernOtherRows(statement, one),
	);
	const values = write === undefined ? [] : storedValues(write, column);
	return values.map((value) => write && readingOf(value, write)).find((one) => one !== undefined);
}

/** The moment whose time a statement has as a value: that of its cause, or its own. */
function readingOf(value: unknown, statement: RecordedStatement): Reading | undefined {
	const wallMs = timeOf(value);
	const isOwn = Math.abs(wallMs - statement.wallMs) < NEAR_MS;
	const own = { source: statement, machine: statement.transaction.machine, wallMs };
	return readingOfCause(wallMs, statement) ?? (isOwn ? own : undefined);
}

function readingOfCause(wallMs: number, { transaction }: RecordedStatement): Reading | undefined {
	const cause = transaction.run?.cause;
	if (cause === undefined || cause.kind === 'step') return undefined;
	const isNear = Math.abs(wallMs - cause.wallMs) < NEAR_MS;
	return isNear ? { source: cause, machine: cause.run.machine, wallMs } : undefined;
}

function isInverted(stored: Reading, own: Reading): boolean {
	return stored.source.order < own.source.order && stored.wallMs - own.wallMs > 2 * NEAR_MS;
}

function suspicionOf({ statement, column, own }: Comparison, stored: Reading): Suspicion {
	const run = statement.transaction.run as HandlerRun;
	const behind = Math.round((stored.wallMs - own.wallMs) / 1_000);
	const runOf = ({ source }: Reading) => ('run' in source ? source.run : source.transaction.run);
	return {
		check: 'clock-skew',
		name: `${run.name} orders changes by wall clocks`,
		summary: `${run.name} compared '${column}' of '${statement.shape.tables[0]}', a time of ${stored.machine}, with a time of ${own.machine}, and skipped a change. That change was the later one, but its time was ${behind} s earlier.`,
		lines: [
			{ role: 'first', sites: [stored.source.site], isOwn: false },
			{ role: 'later', sites: [own.source.site], isOwn: false },
			{ role: 'compared', sites: [statement.site, statement.transaction.site], isOwn: true },
		],
		remedy:
			'Compare a version that each change increments, or an id. Events of one key already arrive in order.',
		runs: [run, runOf(own), runOf(stored)].filter((one) => one !== undefined),
		atMs: statement.atMs,
	};
}
