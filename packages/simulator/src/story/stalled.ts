import { type Recording, textOf } from '../recording/recording.ts';
import {
	type Action,
	enqueuesAtOnce,
	type HandlerRun,
	hasCommitted,
	hasResponded,
	hasSucceeded,
} from '../recording/records.ts';
import { type RecordedSaga, sagasOf } from '../recording/sagas.ts';

/** Work that has begun and not ended. */
export interface Stalled {
	/** The address of its command, or the name of its subscribing service or its projection. */
	readonly handler: string;
	/** Its last run, or the run that has asked for it. */
	readonly run: HandlerRun;
	/** When it last made progress. */
	readonly atMs: number;
	readonly text: string;
}

/** Lists the events, jobs, sagas and calls that have not ended, the oldest first. Some may be waiting on purpose. */
export function stalledWork(recording: Recording): readonly Stalled[] {
	const { runs, transactions } = recording;
	const committed = transactions.filter(({ committedMs }) => committedMs !== undefined);
	const ended = new Set(
		sagasOf(recording)
			.filter(hasEndedByCancellation)
			.flatMap(({ family }) => family),
	);
	const others = runs.filter((run) => !ended.has(run));
	const actions = withoutDuplicates(committed.flatMap((transaction) => transaction.actions));
	return [
		...withOwnEffects(actions).flatMap((action) => undelivered(action, recording)),
		...[...Map.groupBy(others, ({ key }) => key).values()].flatMap(unfinished),
		...blockedProjections(recording),
	].sort((left, right) => left.atMs - right.atMs);
}

/** A projection reads each log in order, so only its last event there can block it. */
function blockedProjections({ projections }: Recording): Stalled[] {
	const logOf = ({ service, projection, address }: HandlerRun): string =>
		`${service} ${projection?.name} ${address.split('@', 1)}`;
	const last = new Map(projections.runs.map((run) => [logOf(run), run]));
	return [...last.values()].flatMap((run) => {
		const { projection, address, transactions, startMs, end } = run;
		const isRejected = transactions[0]?.statements.some(({ error }) => error !== undefined);
		if (!projection || hasCommitted(run) || (hasSucceeded(run) && !isRejected)) return [];
		const text = `the projection ${projection.name} has never processed ${address}`;
		return { handler: projection.name, run, atMs: end?.atMs ?? startMs, text };
	});
}

/** Leaves out the jobs and sagas that have never begun because another one with their key or id has. */
function withoutDuplicates(actions: readonly Action[]): readonly Action[] {
	const keyOf = ({ target, options }: Action): string | undefined => {
		const { id, jobKey = id } = (options ?? {}) as { id?: string; jobKey?: string };
		return jobKey === undefined ? undefined : `${target} ${jobKey}`;
	};
	const begun = new Set(actions.filter(({ effects }) => effects.length > 0).map(keyOf));
	begun.delete(undefined);
	return actions.filter((action) => action.effects.length > 0 || !begun.has(keyOf(action)));
}

/** Its `label` distinguishes it from equal actions. */
type LabelledAction = Action & { readonly label?: string };

/** A recording attributes the runs of equal actions to the last of them. Gives each its own, in the order of their starts. */
function withOwnEffects(actions: readonly Action[]): readonly LabelledAction[] {
	const groups = Map.groupBy(
		actions,
		({ run, kind, target, input }) => `${run.traceId} ${kind} ${target} ${textOf(input)}`,
	);
	return [...groups.values()].flatMap((equal) => {
		const runs = equal.flatMap(({ kind, effects }) =>
			// A job has ended its part when a saga takes over, under another key.
			effects.filter(({ isSaga }) => kind !== 'enqueue' || !isSaga),
		);
		if (runs.length === 0 || equal.every(({ effects }) => effects.length > 0)) return equal;
		const byService = [...Map.groupBy(runs, ({ service }) => service).values()].map((own) => [
			...Map.groupBy(own, ({ key }) => key).values(),
		]);
		return equal
			.toSorted((left, right) => Number(enqueuesAtOnce(right)) - Number(enqueuesAtOnce(left)))
			.map((action, index) => ({
				...action,
				effects: byService.flatMap((attempts) => attempts[index] ?? []),
				label: `${action.target} (${index + 1} of ${equal.length} with this input)`,
			}));
	});
}

/** The handler of a cancelled saga never returns. Only a compensation can still be stuck. */
function hasEndedByCancellation({ cancellation, last, related }: RecordedSaga): boolean {
	if (cancellation === undefined) return false;
	const compensation = related.findLast(
		({ traceId, startMs, isSaga }) =>
			traceId === last.traceId && startMs >= last.startMs && !isSaga,
	);
	return compensation === undefined || hasResponded(compensation);
}

function undelivered(action: LabelledAction, { subscribers }: Recording): Stalled[] {
	const { kind, target, label = target, effects, run, transaction } = action;
	const stalled = (handler: string, text: string, attempts: readonly HandlerRun[]): Stalled => ({
		handler,
		run: attempts[0] ?? run,
		atMs: attempts[0]?.end?.atMs ?? (transaction?.committedMs as number),
		text: attempts.length > 1 ? `${text} in ${attempts.length} attempts` : text,
	});
	if (kind === 'emit') {
		return [...(subscribers.get(target) ?? [])].flatMap((service) => {
			const attempts = effects.filter((one) => one.service === service);
			const isDone = attempts.some((one) => one.transactions[0]?.committedMs !== undefined);
			return isDone ? [] : [stalled(service, `${service} has never processed ${label}`, attempts)];
		});
	}
	const isDue = kind === 'start saga' || enqueuesAtOnce(action) || effects.length > 0;
	if (!isDue || effects.some((one) => one.isSaga || one.isDelegated || hasResponded(one)))
		return [];
	return [stalled(target, `${label} has never completed`, effects)];
}

function unfinished(attempts: readonly HandlerRun[]): Stalled[] {
	const [first, last] = [attempts[0] as HandlerRun, attempts.at(-1) as HandlerRun];
	if (last.kind !== 'command' || last.isDelegated || attempts.some(hasResponded)) return [];
	// Other commands are up to their callers to retry.
	if (!last.isSaga && last.end !== undefined) return [];
	const steps = attempts.flatMap(({ actions }) => actions.flatMap(({ effects }) => effects));
	const done = steps.findLast(hasResponded);
	const text = last.isSaga
		? `the saga ${last.name} has completed no step since`
		: `${last.name} has made no progress since`;
	const atMs = done?.transactions.at(-1)?.committedMs ?? done?.end?.atMs ?? first.startMs;
	return [{ handler: last.address, run: done ?? first, atMs, text }];
}
