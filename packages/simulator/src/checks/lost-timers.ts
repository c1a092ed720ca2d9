import { linesOf } from '../recording/call-site.ts';
import type { Recording } from '../recording/recording.ts';
import { type HandlerRun, hasSucceeded, type LongTimer } from '../recording/records.ts';
import type { Suspicion } from './suspicion.ts';

/** A timer that only empties a cache, or resolves a promise, has none of these. */
const HAS_EFFECT = /\bcall\.\w|\b(?:tx|saga|fetch)\(/;

/** Finds handlers that leave work to a long `setTimeout`. It is lost when its process ends, as at each deployment. */
export function lostTimers({ runs }: Recording): Suspicion[] {
	return runs.filter(hasSucceeded).flatMap((run) => {
		const timer = run.timers?.find(
			({ callback, isCleared, site }) =>
				HAS_EFFECT.test(String(callback)) && !isCleared() && linesOf(site).length > 0,
		);
		return timer === undefined ? [] : suspicionOf(run, timer);
	});
}

function suspicionOf(run: HandlerRun, { delayMs, site }: LongTimer): Suspicion {
	return {
		check: 'partial-effect',
		name: `${run.name} leaves work to a timer in memory`,
		summary: `${run.name} succeeded, and left a call or a transaction to a timer of ${delayMs} ms. It is lost if the process ends before.`,
		lines: [{ role: 'timer', sites: [site], isOwn: true }],
		remedy: 'Enqueue a job with `delayMs`, or use `s.sleep` in a saga.',
		runs: [run],
		atMs: run.end?.atMs as number,
	};
}
