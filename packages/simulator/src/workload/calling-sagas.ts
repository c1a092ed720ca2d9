import type { SagaSummary } from 'flotilla/admin';
import type { Recording } from '../recording/recording.ts';
import { type Action, callersOf, hasResponded } from '../recording/records.ts';

/**
 * Adds the sagas whose step has called a waiting one, directly or through others. Such a call times out, and the step is
 * retried until the called saga has ended.
 */
export function withCallingSagas(
	waiting: readonly SagaSummary[],
	open: readonly SagaSummary[],
	recording: Recording,
): readonly SagaSummary[] {
	const others = open.filter((saga) => saga.state !== 'failed' && !waiting.includes(saga));
	if (waiting.length === 0 || others.length === 0) return waiting;
	const callers = sagasAwaiting(new Set(waiting.map(({ command }) => command)), recording);
	const calling = others.filter(({ command, id }) => callers.has(`${command.split('@')[0]}/${id}`));
	return calling.length === 0
		? waiting
		: withCallingSagas([...waiting, ...calling], open, recording);
}

/** The sagas with an open step whose last call of one of these commands has no response, as `SERVICE/ID`. */
function sagasAwaiting(commands: ReadonlySet<string>, { runs }: Recording): ReadonlySet<unknown> {
	const sagaOf = ({ run }: Action) => callersOf(run).find(({ isSaga }) => isSaga)?.key;
	const calls = runs
		.flatMap(({ actions }) => actions)
		.filter(({ kind, target }) => kind === 'call' && commands.has(target));
	const last = new Map(calls.map((call) => [`${sagaOf(call)} ${call.target}`, call]));
	return new Set([...last.values()].filter(isAwaited).map(sagaOf));
}

/** A step may catch the timeout of its call, and succeed. */
function isAwaited(call: Action): boolean {
	const step = callersOf(call.run).find(({ kind }) => kind === 'step');
	return !hasResponded(call) && (step === undefined || !hasResponded(step));
}
