import type { HandlerRun, RecordedTransaction } from '../../recording/records.ts';

/** Whether the next thing that a handler has done after a `read` is a `tx`, or the call of a command. */
export function writesNext(run: HandlerRun, read: RecordedTransaction): boolean {
	if (!read.isSnapshot) return false;
	const readAt = read.statements.at(-1)?.order ?? Infinity;
	const next = openedBy(run).find(({ statements: [first] }) => Number(first?.order) > readAt);
	const nextAt = next?.statements[0]?.order ?? Infinity;
	const action = run.actions.find(
		({ order, transaction }) => transaction === undefined && readAt < order && order < nextAt,
	);
	if (action !== undefined) return action.kind === 'call' && !action.isQuery;
	return next?.isSnapshot === false;
}

/** Whether a handler has begun with one `read`, and then written. */
export function readsThenWrites(run: HandlerRun): boolean {
	const [first] = openedBy(run);
	return first !== undefined && writesNext(run, first);
}

/** Leaves out the transactions of the platform. */
function openedBy({ transactions }: HandlerRun): readonly RecordedTransaction[] {
	return transactions.filter(({ site }) => site !== undefined);
}
