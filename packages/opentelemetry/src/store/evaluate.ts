import type { Alert, Mark } from '../queries.ts';

/** The calls of an operation in 10 seconds. A call has `failed` also when it was late. */
export interface Slot {
	readonly atMs: number;
	readonly count: number;
	readonly failed: number;
}

export const longWindowMs = 300_000;
const shortWindowMs = 60_000;
/** Fewer bad calls raise no alert: on a quiet operation, one would miss any SLO. */
const badCallsMin = 5;
/** An alert follows a deploy or a fault that ended at most this long before it. */
export const followsWithinMs = 600_000;

export type Verdict =
	| { readonly is: 'met' | 'undecided' }
	| { readonly is: 'missed'; readonly sinceMs: number; readonly reached: number };

/**
 * Evaluates an SLO. It is missed if the long and the short window both miss it, and met again when the short one
 * meets it. The miss began where the excess of bad calls up to now is largest.
 *
 * @param slots Those of the long window, oldest first.
 * @see Beyer et al., "The Site Reliability Workbook", 2018, chapter 5; Page, "Continuous Inspection Schemes", 1954.
 */
export function evaluate(slots: readonly Slot[], target: number, nowMs: number): Verdict {
	const since = (fromMs: number) => totalOf(slots.filter(({ atMs }) => atMs >= fromMs));
	if (since(nowMs - shortWindowMs).reached >= target) return { is: 'met' };
	const long = totalOf(slots);
	if (long.reached >= target || long.bad < badCallsMin) return { is: 'undecided' };
	const excess = ({ atMs }: Slot): number => since(atMs).bad - since(atMs).calls * (1 - target);
	const { atMs } = slots.reduce((worst, slot) => (excess(slot) > excess(worst) ? slot : worst));
	return { is: 'missed', sinceMs: atMs, reached: since(atMs).reached };
}

export function totalOf(slots: readonly Slot[]): Record<'calls' | 'bad' | 'reached', number> {
	const calls = slots.reduce((sum, { count }) => sum + count, 0);
	const bad = slots.reduce((sum, { failed }) => sum + failed, 0);
	return { calls, bad, reached: calls === 0 ? 1 : (calls - bad) / calls };
}

/** The likeliest cause among the marks before a miss, newest first: a fault that still lasted, else the latest. */
export function causeOf(marks: readonly Mark[], sinceMs: number): Mark | undefined {
	return marks.find(({ kind, toMs }) => kind === 'fault' && toMs >= sinceMs) ?? marks[0];
}

export function textOf({
	operation,
	target,
	latencyMs,
	reached,
	sinceMs,
	untilMs,
	follows,
}: Omit<Alert, 'text'>): string {
	const time = (ms: number): string =>
		`${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
	const percent = (part: number): string => `${Number((part * 100).toPrecision(5))} %`;
	const when =
		untilMs === undefined
			? `has missed its SLO since ${time(sinceMs)}`
			: `missed its SLO from ${time(sinceMs)} to ${time(untilMs)}`;
	const cause =
		follows === undefined
			? 'It follows no known deploy or fault'
			: `It follows a ${follows.kind} at ${time(follows.fromMs)}: ${follows.text}`;
	return `${operation} ${when}: ${percent(Math.floor(reached * 1_000) / 1_000)} of the calls succeeded within ${latencyMs} ms, instead of ${percent(target)}. ${cause}.`;
}
