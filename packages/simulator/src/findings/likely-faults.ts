import { type Failure, keyOfFailure } from '../kernel/assertions.ts';
import type { FaultRecord } from '../kernel/fault-decisions.ts';
import type { Report } from '../simulation/report.ts';

/** Which events of a lagging subscription are late: all, or every other one, so that they overtake each other. */
const LATE_EVENTS = [
	[0, 1, 2, 3, 4, 5, 6, 7],
	[0, 2, 4, 6],
	[1, 3, 5, 7],
];
const SUBSCRIPTIONS_MAX = 2;

/** Returns sets of ids that repeat, in a replay of calls, the faults that a workload had aimed at the story of a failure. */
export function likelyFaults(
	{ faults, stories }: Report,
	failure: Failure,
): readonly (readonly string[])[] {
	const steps = stories[keyOfFailure(failure)] ?? [];
	const aimed = faults.filter(({ isAimed, atMs }) => isAimed && atMs <= failure.atMs);
	const inStory = aimed.filter(({ atMs }) => atMs >= (steps[0]?.atMs ?? 0));
	const atCalls = inStory.flatMap((one) => (one.call ? `${scopeOf(one)}${one.call}` : []));
	const lagging = inStory.filter(({ fault }) => fault === 'point.delivery-late').map(scopeOf);
	const late = [...new Set(lagging)]
		.filter((scope) => steps.some(({ text }) => text.includes(eventOf(scope))))
		.slice(0, SUBSCRIPTIONS_MAX);
	const clocks = aimed.filter(({ fault }) => fault === 'clock.jump').map(({ id }) => id);
	return [
		atCalls,
		...LATE_EVENTS.flatMap((counts) =>
			late.map((scope) => counts.map((count) => `${scope}${count}`)),
		),
		clocks,
	].filter(({ length }) => length > 0);
}

/** Its id without the number of the occasion. */
function scopeOf({ id }: FaultRecord): string {
	return id.replace(/\d+$/, '');
}

/** @param scope Such as `point.delivery-late/mailer on orders@1/placed#`. */
function eventOf(scope: string): string {
	return scope.slice(scope.lastIndexOf(' ') + 1, -1);
}
