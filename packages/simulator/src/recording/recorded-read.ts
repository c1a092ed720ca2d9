import type { Members } from './members.ts';
import type { Recording } from './recording.ts';
import type { RecordedTransaction } from './records.ts';

export type Open = (work: (t: Members) => unknown, options: unknown) => Promise<unknown>;

/** Wraps `read`, so that a workload can delay it in a command or a step. */
export function recordedRead(read: Open, recording: Recording): Open {
	return (work, options) => {
		const { onRead, scope } = recording;
		const { run } = scope;
		// A transaction may wait for nothing but its statements.
		if (!onRead || !run || run.kind === 'query' || run.isSaga || scope.transaction)
			return read(work, options);
		let snapshot: RecordedTransaction | undefined;
		const watched = (t: Members): unknown => {
			snapshot = recording.scope.transaction;
			return work(t);
		};
		return read(watched, options).then((result) => {
			const delayMs = snapshot === undefined ? 0 : onRead(run, snapshot);
			return delayMs === 0
				? result
				: new Promise((resolve) => setTimeout(resolve, delayMs, result));
		});
	};
}
