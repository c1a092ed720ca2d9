import { callersOf, type HandlerRun, isCompensation, outermostOf } from '../recording/records.ts';
import type { Difference } from './difference.ts';
import type { Step } from './dispatcher.ts';
import { factsOfEffect, factsOfRows, fieldsOf, type VolatileFields } from './facts.ts';
import { mayBeArbitrated } from './observers.ts';
import type { Execution } from './reference-run.ts';
import { columnsOf, type RowChange } from './tables.ts';

/** The parts of a preempted execution that its verdict needs. */
interface Rivalry {
	/** The steps of the paused request that have had an effect after its pause. */
	readonly late: readonly Step[];
	readonly peers: readonly Execution[];
	readonly volatile: VolatileFields;
}

/** Whether two executions have the same statuses and the same effect. */
export function areAlike(left: Execution, right: Execution, volatile: VolatileFields): boolean {
	return (
		haveSameStatuses(left, right) && volatile.areEqual(factsOfEffect(left), factsOfEffect(right))
	);
}

export function haveSameStatuses(left: Execution, right: Execution): boolean {
	return left.replies.every(({ status }, index) => status === right.replies[index]?.status);
}

/** The references with the same statuses. One in which a request does nothing explains no execution in which it acts, if another can. */
export function peersOf(
	execution: Execution,
	references: readonly Execution[],
): readonly Execution[] {
	const actorsOf = ({ steps }: Execution): ReadonlySet<number> =>
		new Set(steps.filter((step) => step.hasEffect).map(({ request }) => request));
	const peers = references.filter((one) => haveSameStatuses(one, execution));
	const closest = peers.filter((one) => actorsOf(one).isSupersetOf(actorsOf(execution)));
	return closest.length > 0 ? closest : peers;
}

/** The command or the outermost query that has read in a step, itself or by a query. The steps of a saga are separate on purpose. */
function readerOf({ run, transactions }: Step): HandlerRun | undefined {
	if (transactions[0] === undefined || transactions.some(({ isSnapshot }) => !isSnapshot))
		return undefined;
	const caller = callersOf(run).find(({ kind }) => kind !== 'query');
	if (caller === undefined) return outermostOf(run);
	return caller.kind === 'command' && !caller.isSaga ? caller : undefined;
}

/** Whether a command reads before its transaction, which is how most races begin. */
export function readsEarly({ steps }: Execution): boolean {
	return steps.some((step) => readerOf(step)?.kind === 'command');
}

/** Whether a request reads in one step and writes in a later one, as a saga may too. */
export function checksFirst({ steps }: Execution): boolean {
	const lastEffect = steps.findLastIndex((step) => step.hasEffect);
	return steps.some(({ transactions }, index) => index < lastEffect && transactions[0]?.isSnapshot);
}

export function databaseOf({ run }: Execution['steps'][number]): string {
	return run.transactions[0]?.database ?? run.service;
}

/** Whether a query reads one database several times. Several databases never promise a common moment. */
export function readsTwice({ runs, steps }: Execution): boolean {
	const databases = new Set(steps.map(databaseOf));
	return runs[0]?.kind === 'query' && steps.length > 1 && databases.size === 1;
}

/** The handler that a schedule has paused after its read. */
export function pausedReaderOf({ schedule, steps }: Execution): HandlerRun | undefined {
	const last = schedule.kind === 'preempted' ? steps[schedule.steps - 1] : undefined;
	return last && readerOf(last);
}

/** An undeclared error counts whatever the rows are, because no reference has one. */
export function errorIn(
	kind: Difference['kind'],
	execution: Execution,
	references: readonly Execution[],
): Difference | undefined {
	const { run = execution.runs.at(-1), message } = execution.thrown ?? {};
	if (run === undefined || message === undefined) return undefined;
	return { kind, execution, references, run, fields: [], isSeen: true };
}

/**
 * Judges a preempted execution that is like no reference.
 *
 * @param references The serial orders. If a handler was paused after its read, also the schedules that pause no handler there.
 */
export function raceIn(
	execution: Execution,
	references: readonly Execution[],
	volatile: VolatileFields,
): Difference | undefined {
	const { schedule, steps, resumedAt } = execution;
	const first = schedule.kind === 'preempted' ? schedule.first : undefined;
	const late = steps.slice(resumedAt).filter((step) => step.request === first && step.hasEffect);
	// Guards that have made the rest of a request do nothing are how an app handles a race.
	if (late[0] === undefined) return undefined;

	const peers = peersOf(execution, references);
	const reader = pausedReaderOf(execution);
	const erasure = reader ? undefined : erasureIn(execution, { late, peers, volatile });
	if (erasure !== undefined) return { ...erasure, execution, references, isSeen: false };
	const others = (peers.length > 0 ? peers : references).map(factsOfEffect);
	const unexplained = volatile.unexplained(factsOfEffect(execution), others);
	const fields =
		unexplained.length > 0 ? unexplained : overwrittenIn(execution, { late, peers, volatile });
	const isMixed = unexplained.length === 0;
	const common = { execution, references, fields, isSeen: peers.length === 0, isMixed };
	const excuse = excuseFor(execution, late, references);
	if (reader !== undefined) return { ...common, kind: 'stale read', run: reader, ...excuse };

	const taken = valuesTakenIn(execution, first);
	const isWrong = (change: RowChange): boolean =>
		columnsOf(change).some(
			(column) =>
				fields.includes(`${change.table}.${column}`) && !taken.has(change.after?.[column]),
		);
	const writer = late.find((step) => step.changes.some(isWrong));
	// After its response, a request can no longer be rejected.
	const isGuilty = peers.length > 0 ? writer !== undefined : !execution.hadResponded;
	const culprit = (writer ?? late[0]).run;
	// A command that a saga calls knows nothing of the race. The last step of that saga could have noticed it.
	const { key, isSaga } = outermostOf(culprit);
	const last = late.findLast(
		(step) => step.run.kind === 'step' && outermostOf(step.run).key === key,
	);
	const run = (isSaga && culprit.kind === 'command' && last?.run) || culprit;
	const kind = steps.some((step) => readerOf(step) === run) ? 'stale read' : 'late step';
	return { ...common, kind, run, ...(isGuilty ? excuse : { excuse: 'eventual consistency' }) };
}

/** Finds a late step that has undone an earlier one together with the rival's change, which every peer keeps. Not even a compensation may. */
function erasureIn(
	{ steps, changes, resumedAt }: Execution,
	{ late, peers, volatile }: Rivalry,
): Pick<Difference, 'kind' | 'run' | 'fields'> | undefined {
	const cellsOf = (some: readonly RowChange[]): readonly string[] =>
		some
			.filter(({ before, after }) => before && after)
			.flatMap((change) => fieldsOf([change]).map((field) => `${field}\n${change.key}`));
	const cellsBy = (some: readonly Step[]) => cellsOf(some.flatMap((step) => step.changes));
	const { own = [], rival = [] } = Object.groupBy(steps.slice(0, resumedAt), ({ request }) =>
		request === late[0]?.request ? 'own' : 'rival',
	);
	const contested = new Set(cellsBy(own)).intersection(new Set(cellsBy(rival)));
	for (const step of peers.length > 0 ? late : []) {
		const fields = cellsBy([step])
			.filter((cell) => contested.has(cell) && !cellsOf(changes).includes(cell))
			.filter((cell) => peers.every((peer) => cellsOf(peer.changes).includes(cell)))
			.map((cell) => cell.split('\n', 1)[0] as string)
			.filter((field) => !volatile.has(field));
		if (fields.length > 0) return { kind: 'late step', run: step.run, fields };
	}
	return undefined;
}

/** The values in the rows that the paused request had changed, and its rival has not. A late step may record them, such as its seat. */
function valuesTakenIn(
	{ steps, resumedAt }: Execution,
	paused: number | undefined,
): ReadonlySet<unknown> {
	const { own = [], rival = [] } = Object.groupBy(steps.slice(0, resumedAt), ({ request }) =>
		request === paused ? 'own' : 'rival',
	);
	const contested = rival.flatMap(({ changes }) => changes);
	const kept = own
		.flatMap(({ changes }) => changes)
		.filter(
			({ table, key }) => !contested.some((other) => other.table === table && other.key === key),
		);
	return new Set(
		kept.flatMap(({ after }) => Object.values(after ?? {})).filter((value) => value !== null),
	);
}

/**
 * The fields in which a late step has overwritten the rival, and has left a row that no peer has. Each value alone may be usual.
 * A request that had responded before its rival began must count as the first.
 */
function overwrittenIn(
	{ steps, changes, hadResponded }: Execution,
	{ late, peers, volatile }: Rivalry,
): readonly string[] {
	const rival = steps.filter(({ request }) => request !== late[0]?.request);
	const possible = peers.filter(
		({ schedule }) =>
			!hadResponded || schedule.kind !== 'serial' || schedule.order[0] === late[0]?.request,
	);
	return changes.flatMap((change) => {
		const fieldsBy = (some: readonly Step[]): readonly string[] =>
			fieldsOf(
				some
					.flatMap((step) => step.changes)
					.filter(({ table, key }) => table === change.table && key === change.key),
			);
		const isUsual = possible
			.flatMap((peer) => peer.changes)
			.some((other) => volatile.areEqual(factsOfRows([change]), factsOfRows([other])));
		const earlier = rival.filter((step) => steps.indexOf(step) < steps.indexOf(late[0] as Step));
		// The same handler may have written the value that was there already, which no change shows.
		const isRepeated = (step: Step): boolean =>
			earlier.some(
				(one) =>
					one.run.name === step.run.name &&
					one.hasEffect &&
					fieldsOf(one.changes).every((field) => volatile.has(field)),
			);
		const contested = fieldsBy([...earlier, ...late.filter(isRepeated)]);
		return isUsual
			? []
			: fieldsBy(late).filter((field) => contested.includes(field) && !volatile.has(field));
	});
}

/** Sagas are not isolated, and an external server may decide between two requests. */
export function excuseFor(
	execution: Execution,
	late: readonly Step[],
	references: readonly Execution[],
): Pick<Difference, 'excuse'> {
	const { replies, runs, steps, resumedAt } = execution;
	const early = steps.slice(0, resumedAt).filter(({ request }) => request === late[0]?.request);
	const changesOf = (some: readonly Step[]) => some.flatMap(({ changes }) => changes);
	// A saga that is made of events has no declared compensations.
	const hasUndone = changesOf(late).some((later) =>
		changesOf(early).some((one) => undoes(later, one)),
	);
	if (
		hasUndone ||
		replies.some(({ status }) => status === 'is rejected') ||
		runs.some(isCompensation)
	)
		return { excuse: 'compensation' };
	return mayBeArbitrated(execution, references) ? { excuse: 'external server' } : {};
}

/** Whether a change deletes the row of an earlier insert, or takes back an earlier value or amount. */
function undoes(later: RowChange, earlier: RowChange): boolean {
	if (later.table !== earlier.table || later.key !== earlier.key) return false;
	if (later.after === undefined) return earlier.before === undefined;
	const growthOf = ({ before, after }: RowChange, column: string): number =>
		Number(after?.[column]) - Number(before?.[column]);
	const isInverse = (column: string): boolean =>
		later.before?.[column] === earlier.after?.[column] &&
		later.after?.[column] === earlier.before?.[column];
	return columnsOf(later).some(
		(column) => isInverse(column) || growthOf(later, column) === -growthOf(earlier, column),
	);
}
