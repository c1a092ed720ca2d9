import type { Recording } from './recording.ts';
import {
	type Action,
	CANCELS,
	type HandlerRun,
	hasResponded,
	outermostOf,
	SIGNALS,
} from './records.ts';

/** All that a recording has about one saga. */
export interface RecordedSaga {
	/** The last attempt of its handler that has responded, or else the last of all. */
	readonly last: HandlerRun;
	/** Its attempts, their steps, and the calls that they have waited for. */
	readonly family: readonly HandlerRun[];
	/** The runs of its trace, and of the traces that have signalled or cancelled it. */
	readonly related: readonly HandlerRun[];
	/** Absent if it has responded, so that a cancellation came too late. */
	readonly cancellation: Action | undefined;
}

export function sagasOf({ runs }: Recording): RecordedSaga[] {
	const byTrace = Map.groupBy(runs, ({ traceId }) => traceId);
	const messages = runs.flatMap(({ actions }) => actions).filter(isCommittedMessage);
	const bySaga = Map.groupBy(messages, ({ run, input }) => `${run.service}/${input}`);
	const ofSagas = runs.filter((run) => outermostOf(run).isSaga);
	// The key of a saga's attempts is `SERVICE/ID`.
	const families = Map.groupBy(ofSagas, (run) => outermostOf(run).key);
	return [...families].map(([id, family]) => {
		const attempts = family.map(outermostOf);
		const responded = attempts.findLast(hasResponded);
		const own = bySaga.get(id) ?? [];
		const traces = new Set([...family, ...own.map(({ run }) => run)].map(({ traceId }) => traceId));
		return {
			last: responded ?? (attempts.at(-1) as HandlerRun),
			family,
			related: [...traces].flatMap((traceId) => byTrace.get(traceId) ?? []),
			cancellation: responded ? undefined : own.find(({ target }) => target === CANCELS),
		};
	});
}

/** The attempts of sagas that continue a journal, as after a wait, a failure or the decision to compensate. */
export function replaysOf({ runs }: Recording): ReadonlySet<HandlerRun> {
	const bySaga = Map.groupBy(
		runs.filter(({ isSaga }) => isSaga),
		({ key }) => key,
	);
	// `continueAsNew` begins another journal under the same key.
	const replays = [...bySaga.values()].flatMap((attempts) =>
		attempts
			.slice(1)
			.filter(
				({ cause }, index) => cause?.kind !== 'start saga' || cause === attempts[index]?.cause,
			),
	);
	return new Set(replays);
}

function isCommittedMessage({ target, transaction }: Action): boolean {
	return (target === SIGNALS || target === CANCELS) && transaction?.committedMs !== undefined;
}
