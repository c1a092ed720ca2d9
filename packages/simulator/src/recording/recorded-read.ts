import { isPromise } from '../kernel/assertions.ts';
import { runOutside } from '../kernel/kernel.ts';
import type { Members } from './members.ts';
import { isPassedOn } from './passed-on.ts';
import type { Recording } from './recording.ts';
import type { RecordedStatement, RecordedTransaction } from './records.ts';
import { UsedColumns } from './used-columns.ts';

export type Open = (work: (t: Members) => unknown, options: unknown) => Promise<unknown>;
type ReadingTag = (schema: unknown) => (...template: readonly unknown[]) => Promise<unknown>;

/** Wraps `read`, so that a workload can delay it in a command or a step, and learns which columns that uses. */
export function recordedRead(read: Open, recording: Recording): Open {
	return (work, options) => {
		const { onRead, scope } = recording;
		const { run } = scope;
		// A transaction may wait for nothing but its statements.
		if (!onRead || !run || run.kind === 'query' || run.isSaga || scope.transaction)
			return read(work, options);
		let snapshot: RecordedTransaction | undefined;
		let isBareQuery = false;
		const watched = (t: Members): unknown => {
			snapshot = recording.scope.transaction;
			const outcome = work(snapshot === undefined ? t : withUsedColumns(t, snapshot));
			// Drizzle and Prisma have their own kind of promise.
			isBareQuery = isPromise(outcome) && !(outcome instanceof Promise);
			return outcome;
		};
		return read(watched, options).then((result) => {
			const isUnseen = (query: RecordedStatement): boolean =>
				isBareQuery || runOutside(() => isPassedOn(query, scope.callback, recording.sources));
			if (snapshot !== undefined) watchResult(snapshot, result, isUnseen);
			const delayMs = snapshot === undefined ? 0 : onRead(run, snapshot);
			return delayMs === 0
				? result
				: new Promise((resolve) => setTimeout(resolve, delayMs, result));
		});
	};
}

/** @param isUnseen Whether no code of the app has seen the rows of a query yet. */
function watchResult(
	{ statements }: RecordedTransaction,
	result: unknown,
	isUnseen: (query: RecordedStatement) => boolean,
): void {
	const [query, ...others] = statements.filter(({ shape }) => !shape.isPlatform);
	const [row] = query?.rows ?? [];
	if (query?.original.isRaw && row !== undefined && others.length === 0 && isUnseen(query))
		query.used = UsedColumns.watchResult(row, result);
}

/** Changes the handle itself, because query libraries recognise it by identity. */
export function withUsedColumns(t: Members, transaction: RecordedTransaction): Members {
	const watching =
		(tag: unknown): ReadingTag =>
		(schema) =>
		(...template) => {
			const count = transaction.statements.length;
			const decoding = (tag as ReadingTag)(schema)(...template);
			const statement = transaction.statements[count];
			if (statement === undefined) return decoding;
			decoding.then(
				(decoded) => {
					statement.used = UsedColumns.watch(schema, decoded);
				},
				() => {},
			);
			return decoding;
		};
	return Object.assign(t, { one: watching(t.one), first: watching(t.first), all: watching(t.all) });
}
