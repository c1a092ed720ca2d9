import type { SagaSummary } from 'flotilla/admin';
import type { Recording } from '../../recording/recording.ts';
import {
	type Action,
	callersOf,
	type HandlerRun,
	hasResponded,
	outermostOf,
} from '../../recording/records.ts';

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
	const callers = new Set(openCallsOf(waiting, recording).map(sagaOf));
	const calling = others.filter((saga) => callers.has(sagaKeyOf(saga)));
	return calling.length === 0
		? waiting
		: withCallingSagas([...waiting, ...calling], open, recording);
}

/** The `key` of the runs of a saga. */
export function sagaKeyOf({ command, id }: SagaSummary): string {
	return `${command.split('@')[0]}/${id}`;
}

/** The runs of the commands, such as jobs, that have called a waiting saga. They time out and are retried too. */
export function commandsCalling(
	waiting: readonly SagaSummary[],
	recording: Recording,
): readonly HandlerRun[] {
	const callers = openCallsOf(waiting, recording).map(({ run }) => outermostOf(run));
	return callers.filter(({ isSaga }) => !isSaga);
}

/** The last call that each saga or command has made to the commands of these sagas, if it has no response. */
function openCallsOf(sagas: readonly SagaSummary[], recording: Recording): readonly Action[] {
	if (sagas.length === 0) return [];
	const commands = new Set(sagas.map(({ command }) => command));
	const calls = recording.runs
		.flatMap(({ actions }) => actions)
		.filter(({ kind, target }) => kind === 'call' && commands.has(target));
	const callerOf = (call: Action) => sagaOf(call) ?? outermostOf(call.run).key;
	const last = new Map(calls.map((call) => [`${callerOf(call)} ${call.target}`, call]));
	return [...last.values()].filter(isAwaited);
}

/** The key of the saga that waits for a call. */
function sagaOf({ run }: Action): string | undefined {
	return callersOf(run).find(({ isSaga }) => isSaga)?.key;
}

/** A step or a command may catch the timeout of its call, and succeed. */
function isAwaited(call: Action): boolean {
	const step = callersOf(call.run).find(({ kind }) => kind === 'step');
	return !hasResponded(call) && !hasResponded(step ?? outermostOf(call.run));
}
