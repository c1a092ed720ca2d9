import { type Recording, textOf } from '../../recording/recording.ts';
import {
	isWriteOfApp,
	type RecordedStatement,
	type RecordedTransaction,
} from '../../recording/records.ts';
import type { Suspicion } from '../suspicion.ts';

/** After a longer time between two runs, something may have expired. */
const RERUN_MAX_MS = 100;

/** Finds functions of transactions that write nothing when they run again on the same rows, such as after a mark in a `Set`. */
export function droppedWrites({ transactions, skips }: Recording): Suspicion[] {
	return transactions.flatMap((transaction) => {
		const { run, site, statements, before = [], committedMs } = transaction;
		const write = droppedWriteOf(transaction);
		const last = statements.at(-1);
		// The platform's record of the outcome shows the time and the random numbers after the function.
		if (!write || !last?.shape.target || !run || committedMs === undefined) return [];
		const hasTimePassed =
			last.atMs - write.atMs > RERUN_MAX_MS ||
			skips.items.some(({ atMs }) => atMs >= write.atMs && atMs <= last.atMs);
		if (hasTimePassed || last.randomDraws !== before.at(-1)?.randomDraws) return [];
		return {
			check: 'impure-transaction',
			name: `a transaction of ${run.name} depends on its earlier run`,
			summary:
				'Its function ran twice on the same rows, as it may after a conflict. The first run wrote and was rolled back. The second one wrote nothing.',
			lines: [
				{ role: 'opened', sites: [site], isOwn: true },
				{ role: 'skipped', sites: [write.site], isOwn: true },
			],
			remedy: 'Keep what it must remember in a table: a variable does not roll back.',
			runs: [run],
			atMs: committedMs,
		} satisfies Suspicion;
	});
}

/** The first write of the run before the last, if the last has written nothing although it has read nothing new. */
function droppedWriteOf({
	before = [],
	statements,
	actions,
}: RecordedTransaction): RecordedStatement | undefined {
	if (actions.length > 0 || statements.some(isWriteOfApp)) return undefined;
	const write = before.find(isWriteOfApp);
	return write && statements.every((one) => showsNothingNew(one, before)) ? write : undefined;
}

/** A statement of the platform may show that another attempt has committed, or has taken over. */
function showsNothingNew(later: RecordedStatement, before: readonly RecordedStatement[]): boolean {
	const { shape, rows = [], changes, error } = later;
	if (error !== undefined || (shape.target !== undefined && changes === 0)) return false;
	if (shape.isPlatform && rows.length === 0) return true;
	const contentOf = (one: RecordedStatement) =>
		textOf([one.shape.text, one.statement.values, one.rows]);
	return before.some((earlier) => contentOf(earlier) === contentOf(later));
}
