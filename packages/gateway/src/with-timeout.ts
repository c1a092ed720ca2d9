import type { Clock } from 'flotilla/engine';

/** The result of `work`, or `undefined` after `ms` milliseconds. It continues then. */
export function withTimeout<T>(clock: Clock, ms: number, work: Promise<T>): Promise<T | undefined> {
	return new Promise((resolve, reject) => {
		const timer = clock.setTimer(ms, () => resolve(undefined));
		void work.then(resolve, reject).finally(() => timer.cancel());
	});
}
