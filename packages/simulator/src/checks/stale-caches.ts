import { assignedValue } from '../recording/assignments.ts';
import { bindingsOf } from '../recording/bindings.ts';
import { concernOtherRows, concernSameRows, namesRows } from '../recording/identifiers.ts';
import { insertedValues } from '../recording/inserted-values.ts';
import { type Recording, textOf } from '../recording/recording.ts';
import {
	type HandlerRun,
	isFromMemory,
	type RecordedStatement,
	writesByTable,
} from '../recording/records.ts';
import { fieldKeyOf } from '../recording/used-columns.ts';
import { mentions } from './guesses.ts';
import type { Suspicion } from './suspicion.ts';

/** More than a day: most caches that expire do so sooner. */
export const STALE_MIN_MS: number = 25 * 3_600_000;

/** Finds queries that repeat an earlier response without reading, long after somebody has changed its row. */
export function staleCaches({ runs, transactions, skips }: Recording): Suspicion[] {
	const writes = writesByTable(transactions).flat();
	const skippedMs = (fromMs: number, toMs: number): number =>
		skips.items
			.filter(({ atMs }) => atMs > fromMs && atMs < toMs)
			.reduce((sum, { ms }) => sum + ms, 0);
	const queries = runs.filter((run) => run.kind === 'query' && responseOf(run) !== '');
	const repeated = Map.groupBy(queries, (run) =>
		textOf([run.machine, run.name, run.input, responseOf(run)]),
	);
	return [...repeated.values()].flatMap((same) => {
		const hit = same.at(-1) as HandlerRun;
		if (!isFromMemory(hit)) return [];
		const miss = same.findLast((run) => run.transactions.length > 0);
		return (miss?.transactions ?? [])
			.flatMap(({ statements }) => statements)
			.flatMap((read) => {
				const change = lastChangeOf(read, writes, hit);
				const isOld =
					change &&
					skippedMs(change.transaction.committedMs as number, hit.startMs) >= STALE_MIN_MS;
				return isOld ? suspicionOf(read, change, hit) : [];
			});
	});
}

function responseOf({ end }: HandlerRun): string {
	return end !== undefined && 'result' in end ? textOf(end.result) : '';
}

/** Returns a write after which a field of the response has differed from its row. */
function lastChangeOf(
	read: RecordedStatement,
	writes: readonly RecordedStatement[],
	hit: HandlerRun,
): RecordedStatement | undefined {
	const [row, ...others] = read.rows ?? [];
	if (row === undefined || others.length > 0 || !namesRows(read)) return undefined;
	const between = writes
		.filter(
			({ shape, transaction: { service, committedMs = 0 } }) =>
				service === hit.service &&
				read.shape.tables.includes(shape.target as string) &&
				committedMs > (read.ranMs ?? read.atMs) &&
				committedMs < hit.startMs,
		)
		.filter((write) => !concernOtherRows(read, write) && !insertsOtherRow(read, write));
	const deletion = between.findLast((write) => deletesRowOf(read, write));
	const response = fieldKeyOf(responseOf(hit));
	for (const [name, old] of Object.entries(row)) {
		if (!response.includes(`"${fieldKeyOf(name)}":`)) continue;
		const column = name.toLowerCase();
		// After a deletion, an insert may bring the row back.
		const last = between.findLast(
			(write) =>
				write.shape.assigned.includes(column) ||
				write === deletion ||
				(deletion !== undefined && write.shape.verb === 'insert'),
		);
		if (last === undefined || !concernSameRows(read, last)) continue;
		if (last === deletion || last.shape.incremented.includes(column)) return last;
		if (possibleValues(last, column).every((value) => differs(value, old))) return last;
	}
	return undefined;
}

/** Unlike `concernOtherRows`, it also understands an insert that does not name its columns. */
function insertsOtherRow(read: RecordedStatement, write: RecordedStatement): boolean {
	const { verb, text, assigned } = write.shape;
	if (verb !== 'insert') return false;
	const [, key = ''] = / on conflict ?\((.*?)\)/.exec(text) ?? [];
	return bindingsOf(read.statement).some(({ column: name, value }) => {
		const column = name.toLowerCase();
		const isKey = column !== '' && (assigned.length === 0 || mentions(key, column));
		return isKey && insertedValues(write, column).every((one) => differs(one, value));
	});
}

/** Whether a write deletes by nothing but the keys of a query. An aggregate or a join may have the same result afterwards. */
function deletesRowOf(read: RecordedStatement, write: RecordedStatement): boolean {
	const { verb, condition } = write.shape;
	if (verb !== 'delete' || read.shape.tables.length > 1 || /\w\(/.test(read.shape.text))
		return false;
	const keys = bindingsOf(write.statement).filter(({ column }) => column !== '');
	return keys.length === condition.split(/ and | or /).length && concernSameRows(write, read);
}

function possibleValues(write: RecordedStatement, column: string): readonly unknown[] {
	const { assigned, text } = write.shape;
	if (!assigned.includes(column)) return insertedValues(write, column);
	const copying = /(\w+) ?= ?excluded\.(\w+)(?= ?,| where | returning |$)/g;
	const source = text.matchAll(copying).find(([, target]) => target === column)?.[2];
	const value = assignedValue(write, column);
	return value === undefined && source !== undefined ? insertedValues(write, source) : [value];
}

/** SQLite returns a boolean as a number. Objects have too many forms to be compared. */
function differs(value: unknown, old: unknown): boolean {
	if (value === undefined || value instanceof Object) return false;
	return typeof value === 'boolean' ? value !== Boolean(old) : String(value) !== String(old);
}

function suspicionOf(
	read: RecordedStatement,
	change: RecordedStatement,
	hit: HandlerRun,
): Suspicion {
	return {
		check: 'stale-cache',
		name: `${hit.name} responds from a stale cache`,
		summary: `${hit.name} repeated a response on ${hit.machine} without reading, more than a day after ${change.transaction.machine} had changed its row of '${change.shape.target}'.`,
		lines: [
			{ role: 'read', sites: [read.site, read.transaction.site], isOwn: true },
			{ role: 'changed', sites: [change.site, change.transaction.site], isOwn: false },
		],
		remedy:
			'Each instance has its own memory, so let the entries expire. Skipped time moves only `Date.now()`: a cache that expires by a timer or by `performance.now()` is fine.',
		runs: [hit, change.transaction.run, read.transaction.run].filter((run) => run !== undefined),
		atMs: hit.startMs,
	};
}
