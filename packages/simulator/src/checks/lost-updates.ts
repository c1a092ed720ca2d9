import { isDeclaredError } from 'flotilla';
import type { SqlRow, SqlStatement } from 'flotilla/engine';
import { limits } from '../limits.ts';
import { returnedValue } from '../recording/assignments.ts';
import { concernOtherRows, concernSameRows } from '../recording/identifiers.ts';
import { loggedFieldsOf, onlyLogsResult } from '../recording/logged-fields.ts';
import { type RecordingListener, textOf } from '../recording/recording.ts';
import {
	type Action,
	callersOf,
	errorOf,
	type HandlerRun,
	hasEffect,
	outermostOf,
	type RecordedStatement,
	type RecordedTransaction,
	writesOf,
} from '../recording/records.ts';
import { isQuantity } from '../recording/values.ts';
import { mentions } from './guesses.ts';
import { mayHaveSeen } from './seen-changes.ts';
import {
	addsToOldNumber,
	computesExtreme,
	missesStaleAmount,
	overwritesNumber,
	repeatsNextNumber,
	staleAmounts,
} from './stale-numbers.ts';
import type { SuspectLine, Suspicion } from './suspicion.ts';
import { isSweep } from './sweeps.ts';

/** A query of a command that has yet to write. */
interface Watch {
	readonly read: RecordedStatement;
	readonly command: HandlerRun;
	/** Whether the command has sent it before, and may use other columns of that result. */
	readonly isRepeated: boolean;
	/** The `key` of a step that has sent it again. Only the writes of that step count. */
	readonly repeatedIn?: string;
	/** Its result on the committed data. */
	readonly result: readonly SqlRow[];
	/** The statements of others that have changed that result, each with the new one. */
	readonly changes: { readonly by: RecordedStatement; readonly result: readonly SqlRow[] }[];
	/** Whether its saga has written since. Only the earlier changes count then, if a later step uses their columns. */
	hasWritten?: boolean;
}

/**
 * Finds commands that read in one transaction and write in another, while somebody changes what they have read. It
 * repeats the query on the committed data after each commit to its tables.
 */
export class LostUpdates implements RecordingListener {
	readonly #races: { readonly suspicion: Suspicion; readonly own: RecordedTransaction }[] = [];
	readonly #rows: (service: string, statement: SqlStatement) => readonly SqlRow[];
	/** By service; then by command and query, so that a repeated query replaces the earlier one. */
	readonly #watches = new Map<string, Map<string, Watch>>();

	constructor(rows: (service: string, statement: SqlStatement) => readonly SqlRow[]) {
		this.#rows = rows;
	}

	get suspicions(): readonly Suspicion[] {
		return this.#races.filter(({ own }) => !recordsFailure(own)).map(({ suspicion }) => suspicion);
	}

	read(read: RecordedStatement): void {
		const { run, service, isSnapshot } = read.transaction;
		// Only a saga and an inner command can read in a transaction, and write in a later one.
		if (run === undefined || (!isSnapshot && outermostOf(run) === run)) return;
		const command = outermostOf(run);
		const result = command.kind === 'command' ? this.#resultOf(read) : undefined;
		if (result === undefined) return;
		const watches = this.#watches.getOrInsertComputed(service, () => new Map());
		// Attempts of a command may overlap, and any of them may commit. Those of a saga continue each other.
		const attempt = command.isSaga ? '' : `${command.machine} ${command.startMs}`;
		const key = `${command.key} ${attempt} ${read.shape.text} ${textOf(read.statement.values)}`;
		const earlier = watches.get(key);
		const isRepeated =
			earlier?.command === command && earlier.read.transaction !== read.transaction;
		// A later step may read again, and still use the result of the earlier one.
		if (earlier?.read.transaction.committedMs !== undefined && run.kind === 'step' && !isSnapshot)
			watches.set(`${key} before`, { ...earlier, repeatedIn: run.key });
		watches.set(key, { read, command, isRepeated, result, changes: [] });
		if (watches.size > limits.watchedReads) watches.delete(watches.keys().next().value as string);
	}

	committed(transactions: readonly RecordedTransaction[]): void {
		const watches = this.#watches.get(transactions[0]?.service ?? '');
		for (const [key, watch] of watches ?? []) {
			if (this.#isOverAfter(watch, transactions)) watches?.delete(key);
		}
	}

	#isOverAfter(watch: Watch, transactions: readonly RecordedTransaction[]): boolean {
		const { read, command } = watch;
		const place = transactions.findIndex(
			(one) => one.run !== undefined && outermostOf(one.run).key === command.key && hasEffect(one),
		);
		const own = transactions[place];
		if (own === read.transaction || (own === undefined && command.end !== undefined)) return true;
		const others = (own === undefined ? transactions : transactions.slice(0, place))
			.flatMap(writesOf)
			.filter(({ shape }) => read.shape.tables.includes(shape.target as string));
		if (others.length > 0 && !watch.hasWritten) this.#noteChange(watch, others, own !== undefined);
		if (own === undefined) return false;
		watch.hasWritten = true;
		const change = relevantChangeOf(watch, comparedAndWritten(read, own));
		if (change === undefined) return !command.isSaga || watch.changes.length === 0;
		const isHarmless = isGuarded(own, watch, change) || waitsForNextSweep(own, watch, change);
		if (reliesOn(own.run as HandlerRun, watch) && !isHarmless) {
			this.#races.push({ suspicion: suspicionOf(watch, change, own), own });
		}
		return true;
	}

	/** @param isShared Whether the command is part of the commit, so that its own write may have made the difference. */
	#noteChange(watch: Watch, all: readonly RecordedStatement[], isShared: boolean): void {
		const { read, changes, isRepeated } = watch;
		const result = this.#resultOf(read);
		if (result === undefined) return;
		if (isShared ? mayBeRestored(watch, all) : isRestored(watch, result)) {
			changes.length = 0;
			return;
		}
		if (relevantChangeOf(watch) !== undefined) return;
		const last = (changes.at(-1) ?? watch).result;
		if (textOf(result) === textOf(last)) return;
		// The result may show a commit that has yet to be reported.
		const writes = hasOnlyLostRows(read, last, result) ? all.filter(mayRemoveRows) : all;
		// The command's own write may be visible before its commit is reported.
		const possible = isShared ? [] : writes.filter((other) => !concernOtherRows(read, other));
		const visible = writes.filter((other) => !isShared || isRepeated || mayHaveSeen(read, other));
		const by = visible.find((other) => concernSameRows(read, other)) ?? possible[0];
		if (by !== undefined) changes.push({ by, result });
	}

	#resultOf({
		transaction,
		original,
		rows = [],
	}: RecordedStatement): readonly SqlRow[] | undefined {
		// PostgreSQL gives the statement of a query library its rows as lists.
		const names = Object.keys(rows[0] ?? {});
		const named = (row: SqlRow): SqlRow =>
			Array.isArray(row)
				? Object.fromEntries(row.map((value, index) => [names[index] ?? index, value]))
				: row;
		try {
			return this.#rows(transaction.service, original).map(named);
		} catch {
			// It depends on its transaction, as a cursor does.
			return undefined;
		}
	}
}

/** Whether a plain query of one table has lost rows, and gained none. */
function hasOnlyLostRows(
	{ shape }: RecordedStatement,
	before: readonly SqlRow[],
	after: readonly SqlRow[],
): boolean {
	if (shape.tables.length > 1 || /.\bselect | join | having /.test(shape.text)) return false;
	const known = new Set(before.map((row) => textOf(row)));
	return after.length < before.length && after.every((row) => known.has(textOf(row)));
}

function mayRemoveRows({ shape }: RecordedStatement): boolean {
	return shape.verb !== 'insert' || / do update | or replace /.test(shape.text);
}

/** With its old result again, a query could as well have run now. The watch began only when that result had arrived. */
function isRestored({ read, result: old }: Watch, result: readonly SqlRow[]): boolean {
	return textOf(result) === textOf(old) || (result.length === 0 && read.rows?.length === 0);
}

/** The same for a commit with the command's own write, where no result shows it. */
function mayBeRestored({ read, changes }: Watch, writes: readonly RecordedStatement[]): boolean {
	const isUndone = (change: RecordedStatement): boolean =>
		writes.some((write) => mayUndoInsert(write, change, read));
	return changes.length > 0 && changes.every(({ by }) => isUndone(by));
}

/** Whether a write may take an inserted row out of the result of a query again. */
function mayUndoInsert(
	write: RecordedStatement,
	insert: RecordedStatement,
	read: RecordedStatement,
): boolean {
	const { verb, assigned } = write.shape;
	const removes = verb === 'delete' || assigned.some((one) => mentions(read.shape.condition, one));
	return insert.shape.verb === 'insert' && removes && concernSameRows(write, insert);
}

/** Whether an insert has only given a sweep another row. It never promises to reach a new one. */
function waitsForNextSweep(
	own: RecordedTransaction,
	{ read, command, result, changes }: Watch,
	change: RecordedStatement,
): boolean {
	const later = new Set(changes.at(-1)?.result.map((row) => textOf(row)));
	const hasOnlyAdded =
		change.shape.verb === 'insert' && result.every((row) => later.has(textOf(row)));
	return hasOnlyAdded && isSweep(command, { read, result, writes: writesOf(own) });
}

/** Whether a transaction is the last step before its saga throws, and writes no number that could be stale. */
function recordsFailure(transaction: RecordedTransaction): boolean {
	const { kind, cause } = transaction.run as HandlerRun;
	if (kind !== 'step' || cause === undefined) return false;
	const { actions, end } = cause.run;
	return (
		isDeclaredError(errorOf(end)) &&
		actions.findLast((one) => one.kind === 'step') === cause &&
		!writesOf(transaction).some(({ statement }) => statement.values.some(isQuantity))
	);
}

/** Whether a writer may rely on a read. Another attempt of the handler that has read starts from nothing. */
function reliesOn(writer: HandlerRun, { read, command, repeatedIn }: Watch): boolean {
	if (repeatedIn !== undefined && repeatedIn !== writer.key) return false;
	const reader = read.transaction.run as HandlerRun;
	if (reader !== writer && reader.key === writer.key) return false;
	return command.isSaga === true || outermostOf(writer) === command;
}

/** The first change of the rows, of a column that the command has used so far, or of one of `columns`. */
function relevantChangeOf(
	{ read, isRepeated, result, changes }: Watch,
	columns: readonly string[] = [],
): RecordedStatement | undefined {
	const used = isRepeated ? undefined : read.used;
	if (changes.length === 0) return undefined;
	const handler = read.transaction.run?.handler;
	if (handler && onlyLogsResult(handler)) return undefined;
	const logged = used && handler ? loggedFieldsOf(handler) : undefined;
	const namedIn = (row: SqlRow) => columns.map((column) => returnedValue({ rows: [row] }, column));
	const usedOf = (rows: readonly SqlRow[]) =>
		textOf(rows.map((row) => (used ? [used.valuesOf(row, logged), namedIn(row)] : row)));
	return changes.find((change) => usedOf(change.result) !== usedOf(result))?.by;
}

/** The counters that a query has compared, as in `taken < capacity`. Its row disappears only in the rare race for the last unit. */
function comparedAndWritten(
	{ shape }: RecordedStatement,
	own: RecordedTransaction,
): readonly string[] {
	const [condition = ''] = shape.condition.split(' order by ');
	return writesOf(own)
		.flatMap((write) => write.shape.incremented)
		.filter((column) => mentions(condition, column));
}

/** Whether a transaction checks again, before or while it writes, what a statement of another one has changed. */
function isGuarded(
	{ statements }: RecordedTransaction,
	{ read, result, changes }: Watch,
	change: RecordedStatement,
): boolean {
	const { verb: changeVerb, assigned, target } = change.shape;
	const isChecked = (text: string): boolean => assigned.some((column) => mentions(text, column));
	const own = statements.filter(({ shape }) => !shape.isPlatform);
	const firstWrite = own.findIndex(({ shape }) => shape.target !== undefined);
	const stale = staleAmounts(result, changes.at(-1)?.result ?? result);
	return own.some((statement, index) => {
		const { verb, text, tables, condition } = statement.shape;
		if (!tables.includes(target as string)) return false;
		if (verb !== 'select') {
			const checksRows =
				/\bselect\b/.test(text) ||
				(changeVerb === 'insert' && mayHaveConflicted(statement, change));
			const isBypassed =
				overwritesNumber(statement, read, change) || missesStaleAmount(statement, read, stale);
			const keepsChange =
				own.length === 1 &&
				assigned.length > 0 &&
				assigned.every((one) => computesExtreme(statement, one));
			return checksRows || keepsChange || (isChecked(condition) && !isBypassed);
		}
		if (firstWrite >= 0 && index > firstWrite) return false;
		// If the first query has not seen this statement either, another one of its commit has changed the result.
		if (!mayHaveSeen(statement, change) && mayHaveSeen(read, change)) return false;
		if (own.some((write) => addsToOldNumber(write, read, statement))) return false;
		if (text === read.shape.text) return true;
		if (own.some((write) => repeatsNextNumber(write, read, change))) return false;
		return concernSameRows(statement, change) && concernSameRows(statement, read);
	});
}

/** `on conflict` protects only against a row with the same key, not against one that overlaps or fills the last place. */
function mayHaveConflicted(insert: RecordedStatement, other: RecordedStatement): boolean {
	const { text } = insert.shape;
	if (!/do nothing|do update .* where /.test(text)) return false;
	if (!insert.changes) return true;
	const hasInsertedAll = text.includes('do nothing') && !/\), ?\(/.test(text);
	return !hasInsertedAll && !concernOtherRows(insert, other);
}

function suspicionOf(
	{ read, command }: Watch,
	change: RecordedStatement,
	own: RecordedTransaction,
): Suspicion {
	const writes = writesOf(own);
	const write: RecordedStatement | Action | undefined =
		writes.find(({ shape }) => shape.target === change.shape.target) ?? writes[0] ?? own.actions[0];
	const other = change.transaction.run;
	const reader = read.transaction.run === own.run ? (own.run as HandlerRun) : command;
	return {
		check: 'lost-update',
		name: `suspected race in ${reader.name}`,
		isWeak:
			other?.name !== own.run?.name &&
			!writes.some((one) =>
				one.shape.assigned.some((column) => change.shape.assigned.includes(column)),
			),
		summary: `${reader.name} read '${change.shape.target}' in one transaction and wrote in another. In between, ${other?.name ?? 'a projection'} changed what it had read.`,
		lines: [
			...callOf(read.transaction, own),
			{ role: 'read', sites: [read.site, read.transaction.site], isOwn: true },
			{ role: 'changed', sites: [change.site, change.transaction.site], isOwn: false },
			...callOf(own, read.transaction),
			{ role: 'written', sites: [write?.site, own.site], isOwn: true },
		],
		remedy: remedyOf(own, read, change),
		runs: [read.transaction.run, other ?? change.share?.run, own.run].filter(
			(run) => run !== undefined,
		),
		atMs: own.committedMs as number,
	};
}

/** The call that has led to one transaction and not to the other. Its handler combines them, so the race is there. */
function callOf(one: RecordedTransaction, other: RecordedTransaction): readonly SuspectLine[] {
	const shared = callersOf(other.run as HandlerRun).map(({ key }) => key);
	const callee = callersOf(one.run as HandlerRun).findLast(
		({ key, cause }) => cause?.kind === 'call' && !shared.includes(key),
	);
	return callee === undefined ? [] : [{ role: 'called', sites: [callee.cause?.site], isOwn: true }];
}

function remedyOf(
	own: RecordedTransaction,
	read: RecordedStatement,
	change: RecordedStatement,
): string {
	if (callOf(own, read.transaction).length > 0)
		return 'Let one command both read and write, or pass it the expected value to compare in its transaction.';
	// No condition verifies a sum.
	if (mentions(read.shape.text, 'sum')) return 'Read in the transaction that writes.';
	if (writesOf(own).some((one) => overwritesNumber(one, read, change)))
		return 'Read in the transaction that writes, or compute the new value in SQL.';
	const usual = 'Read in the transaction that writes, or repeat the condition in its `where`.';
	// A query library selects all columns by default, and often nothing shows which of them a handler uses.
	if (!read.original.isRaw || read.used !== undefined || change.shape.verb !== 'update')
		return usual;
	return `${usual} If it does not depend on '${change.shape.assigned.join("' or '")}', select only the columns that it needs.`;
}
