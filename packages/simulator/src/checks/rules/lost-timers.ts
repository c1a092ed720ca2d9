import { linesOf } from '../../recording/call-site.ts';
import type { Recording } from '../../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	hasSucceeded,
	isWritingRequest,
	type LongTimer,
	type RecordedStatement,
	writesOf,
} from '../../recording/records.ts';
import type { Suspicion } from '../suspicion.ts';

type Effect = Action | RecordedStatement;

/** Finds handlers that leave work to a long `setTimeout`. It is lost when its process ends, as at each deployment. */
export function lostTimers({ runs }: Recording): Suspicion[] {
	return runs.filter(hasSucceeded).flatMap((run) => {
		const timers = (run.timers ?? []).filter(
			({ timeout, site }) =>
				Number(timeout.firedMs) > Number(run.end?.atMs) && linesOf(site).length > 0,
		);
		return timers.flatMap((timer) =>
			effectsOf(run)
				.filter(({ atMs }) => atMs >= Number(timer.timeout.firedMs))
				.map((effect) => suspicionOf(run, timer, effect)),
		);
	});
}

/** A timer that only empties or refreshes a cache has none. */
function effectsOf({ actions, transactions }: HandlerRun): readonly Effect[] {
	const changing = actions.filter(({ kind, target, isQuery }) =>
		kind === 'fetch' ? isWritingRequest(target) : !isQuery,
	);
	return [...changing, ...transactions.flatMap(writesOf)];
}

function suspicionOf(run: HandlerRun, { timeout, site }: LongTimer, effect: Effect): Suspicion {
	return {
		check: 'partial-effect',
		name: `${run.name} leaves work to a timer in memory`,
		summary: `${run.name} succeeded, and left a command, a request or a write to a timer of ${timeout.delayMs} ms. It is lost if the process ends before.`,
		lines: [
			{ role: 'timer', sites: [site], isOwn: true },
			{ role: 'work', sites: [effect.site], isOwn: true },
		],
		remedy: 'Enqueue a job with `delayMs`, or use `s.sleep` in a saga.',
		runs: [run],
		atMs: effect.atMs,
	};
}
