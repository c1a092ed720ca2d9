import type { Cancellation } from '../context/cancellation.ts';
import type { Clock } from '../host/clock.ts';

/** Resolves after a time, or as soon as the caller stops waiting. */
export function sleep(
	clock: Clock,
	waitMs: number,
	caller: Cancellation | undefined,
): Promise<void> {
	return new Promise((resolve) => {
		const go = (): void => {
			timer.cancel();
			caller?.unsubscribe(go);
			resolve();
		};
		const timer = clock.setTimer(waitMs, go);
		caller?.subscribe(go);
	});
}

/** Resolves when `work` has succeeded or failed, or after a time. */
export function within(
	clock: Clock,
	limitMs: number,
	work: Promise<unknown> | undefined,
): Promise<void> {
	return new Promise((resolve) => {
		const go = (): void => {
			timer.cancel();
			resolve();
		};
		const timer = clock.setTimer(limitMs, go);
		Promise.resolve(work).then(go, go);
	});
}
