/**
 * Runs work one at a time. Each call resolves after a run that began after it; calls that wait share that run, and its
 * error.
 */
export function inTurn(work: () => Promise<void>): () => Promise<void> {
	let last: Promise<void> = Promise.resolve();
	let waiting: Promise<void> | undefined;
	return () => {
		waiting ??= last.then(() => {
			waiting = undefined;
			return work();
		});
		last = waiting.catch(() => {});
		return waiting;
	};
}
