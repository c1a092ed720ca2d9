import type { SqlRow, SqlStatement } from 'flotilla/engine';
import { statementInWords } from '../database/statement-text.ts';
import { assignedValue, returnedValue } from '../recording/assignments.ts';
import { bindingsOf } from '../recording/bindings.ts';
import { numberOr } from '../recording/common-form.ts';
import { outermostOf, type RecordedStatement, writesOf } from '../recording/records.ts';
import { isQuantity, scalarsIn } from '../recording/values.ts';
import { isKeyColumn } from '../recording/word-lists.ts';
import { countersOf, hasAddedRow } from './counters.ts';
import { mentions } from './guesses.ts';

const TOTAL = /total|sum|balance|count|funded|raised|paid|used|spent|sold|reserved/;

/**
 * Whether a write replaces a number that has changed since it was read, as in `set balance = ? where balance >= ?`. Such a
 * condition holds for many values, so it does not protect the change.
 */
export function overwritesNumber(
	{ shape, statement, changes }: RecordedStatement,
	read: RecordedStatement,
	change: RecordedStatement,
): boolean {
	if (changes === 0 || !statement.values.some(spellsQuantity)) return false;
	const changed = change.shape.assigned.filter((column) => hasReadNumber(read, column));
	const isReplaced = (column: string) =>
		shape.assigned.includes(column) &&
		!shape.incremented.includes(column) &&
		!keepsExtreme(statement, column);
	return changed.some(isReplaced) && !pinsChangeOf({ shape }, change);
}

/** Whether a write expects an exact value in a column that another statement has set. */
export function pinsChangeOf(
	{ shape }: Pick<RecordedStatement, 'shape'>,
	change: RecordedStatement,
): boolean {
	return change.shape.assigned.some((column) =>
		new RegExp(`\\b${column} ?=`).test(shape.condition),
	);
}

/** Whether a write has added one of the amounts of its transaction to a number from an old query, and not to the current one. */
export function addsToOldNumber(
	write: RecordedStatement,
	old: RecordedStatement,
	current: RecordedStatement,
): boolean {
	const { statements, run } = write.transaction;
	const amounts = scalarsIn([
		run && outermostOf(run).input,
		statements
			.filter((one) => one !== write && !one.shape.isPlatform)
			.map(({ statement }) => statement.values),
	]);
	return write.shape.assigned.some((column) => {
		const value = assignedValue(write, column);
		const [before, now] = [old, current].map((read) => returnedValue(read, column));
		if (!isQuantity(value) || !isQuantity(before) || !isQuantity(now)) return false;
		const follows = (base: number) => value === base || amounts.includes(Math.abs(value - base));
		// From 0, adding an amount looks like storing it.
		if (before === 0 && !TOTAL.test(column)) return false;
		return value !== before && follows(before) && !follows(now);
	});
}

/** Whether a write gives a row the number after an old `max`, which another statement has taken since. */
export function repeatsNextNumber(
	write: RecordedStatement,
	old: RecordedStatement,
	change: RecordedStatement,
): boolean {
	const [, column] = /\bmax\((?:\w+\.)?(\w+)\)/.exec(old.shape.text) ?? [];
	if (column === undefined || write.shape.target !== change.shape.target) return false;
	const isReadAgain = ({ order, shape, used }: RecordedStatement): boolean =>
		order < write.order &&
		shape.verb === 'select' &&
		(used?.has(column) ?? mentions(shape.text, column));
	if (write.transaction.statements.some(isReadAgain)) return false;
	const [own, other] = [write, change].map((one) => writtenNumberOf(one, column));
	return write.changes !== 0 && own !== undefined && own === other;
}

function writtenNumberOf({ statement }: RecordedStatement, column: string): number | undefined {
	const written = bindingsOf(statement).find(
		(one) => one.role !== 'selecting' && one.column.toLowerCase() === column,
	);
	return spellsQuantity(written?.value) ? Number(written?.value) : undefined;
}

/** The amounts in an old result, and the sums of its columns, that the current result no longer has. */
export function staleAmounts(
	old: readonly SqlRow[],
	current: readonly SqlRow[],
): readonly number[] {
	const valid = new Set(amountsIn(current));
	return amountsIn(old).filter((amount) => amount > 1 && !valid.has(amount));
}

function amountsIn(rows: readonly SqlRow[]): readonly number[] {
	return Object.keys(rows[0] ?? {})
		.filter((column) => !isKeyColumn(column))
		.flatMap((column) => {
			const amounts = rows
				.map((row) => row[column])
				.filter(spellsQuantity)
				.map(Number);
			return [...amounts, amounts.reduce((sum, amount) => sum + amount, 0)].map(Math.abs);
		});
}

/**
 * Whether a conditional write protects only its own rows, while its transaction books a stale amount elsewhere: before that
 * write finds nothing to change, or as a `sum`, which no condition on single rows can verify.
 */
export function missesStaleAmount(
	guard: RecordedStatement,
	read: RecordedStatement,
	stale: readonly number[],
): boolean {
	const { run } = guard.transaction;
	const given = scalarsIn(run && outermostOf(run).input);
	const isStale = (value: unknown): boolean =>
		spellsQuantity(value) && stale.includes(Math.abs(Number(value))) && !given.includes(value);
	const isSum = mentions(read.shape.text, 'sum');
	const writes = writesOf(guard.transaction);
	const isCorrected = (write: RecordedStatement): boolean =>
		writes.some(
			({ order, shape }) =>
				order > Math.max(write.order, guard.order) &&
				shape.target === write.shape.target &&
				shape.text !== write.shape.text,
		);
	return writes
		.filter((write) => write !== guard && (hasAddedRow(write) || countersOf(write).length > 0))
		.filter(({ order }) => isSum || (guard.changes === 0 && order < guard.order))
		.some((write) => write.statement.values.some(isStale) && !isCorrected(write));
}

/** A template may pass a whole `numeric` or a `bigint` as text. */
function spellsQuantity(value: unknown): boolean {
	return isQuantity(typeof value === 'string' ? numberOr(value) : value);
}

function hasReadNumber({ shape, rows = [] }: RecordedStatement, column: string): boolean {
	return rows.some((row) => {
		const name = Object.keys(row).find((one) => one.toLowerCase() === column);
		if (name !== undefined) return isQuantity(row[name]);
		// The query may have given it another name.
		return mentions(shape.text, column) && Object.values(row).some(isQuantity);
	});
}

/** Whether a statement sets a column to the bound in its condition or beyond, as in `set bid = 5 where bid < 5`. */
export function keepsExtreme(statement: SqlStatement, column: string): boolean {
	const text = statementInWords(statement, Infinity).replaceAll('"', '').toLowerCase();
	const find = (pattern: string) => new RegExp(pattern).exec(text)?.groups;
	const assigned = find(` set .*?\\b${column} ?= ?(?<value>[\\w.-]+)`)?.value;
	const direct = find(` where .*?\\b${column} ?(?<sign>[<>])=? ?(?<bound>[\\w.-]+)`);
	const reversed = find(` where .*?(?<bound>[\\w.-]+) ?(?<sign>[<>])=? ?(?:\\w+\\.)?${column}\\b`);
	if (assigned === undefined) return false;
	if (assigned === direct?.bound || assigned === reversed?.bound) return true;
	const isMaximum = direct ? direct.sign === '<' : reversed?.sign === '>';
	const beyond = Number(assigned) - Number((direct ?? reversed)?.bound);
	return isMaximum ? beyond > 0 : beyond < 0;
}

/**
 * Whether a statement keeps the larger or the smaller of a column and a number from the input, as in `set best = greatest(best, ?)`.
 * Any other number may have been computed from an old read.
 */
export function computesExtreme(
	{ shape, statement, transaction: { run } }: RecordedStatement,
	column: string,
): boolean {
	const given = scalarsIn(run && outermostOf(run).input).map(String);
	if (!statement.values.every((value) => given.includes(String(value)))) return false;
	const [old, value] = [`(?:\\w+\\.)?${column}`, '(?:\\?|\\$\\d+)(?:::\\w+)?'];
	const pair = (between: string) => `(?:${old}${between}${value}|${value}${between}${old})`;
	const call = `(?:max|min|greatest|least)\\(${pair(', ?')}\\)`;
	const choice = `case when ${pair(' ?[<>]=? ?')} then ${pair(' else ')} end`;
	const assignment = `\\b${column} ?= ?(?:${call}|${choice})(?:,| where | returning |$)`;
	return new RegExp(assignment).test(shape.text);
}
