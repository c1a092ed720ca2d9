import type { Recording } from './recording.ts';
import { type HandlerRun, YIELDS } from './records.ts';
import { addAction } from './side-runs.ts';

/** Calls the running handler of a stream. Its code runs when the platform asks for a value, so a side run records it. */
export function recordedStream(
	handler: () => unknown,
	recording: Recording,
): AsyncIterable<unknown> {
	const call = recording.scope.run as HandlerRun;
	const run = recording.runOf(call);
	call.stream = run;
	const values = recording.withinSideRun(run, handler) as AsyncIterable<unknown>;
	const note = ({ done, value: input }: IteratorResult<unknown>): void => {
		if (done) recording.ending(run, () => undefined);
		else
			addAction(run, {
				...recording.actionOf(run, { kind: 'other', target: YIELDS, input }),
				site: {},
			});
	};
	return {
		[Symbol.asyncIterator]: () => {
			const iterator = values[Symbol.asyncIterator]();
			return {
				next: () => {
					const next = recording.withinSideRun(run, () => iterator.next());
					Promise.resolve(next)
						.then(note)
						.catch(() => {});
					return next;
				},
				return: (value) => iterator.return?.(value) ?? Promise.resolve({ done: true, value }),
			};
		},
	};
}
