import type { Alert, Mark } from '../queries.ts';
import { steps } from './series.ts';

/** The calls of an operation that ended in one step. A call has `failed` also when it was late. */
export interface Slot {
	readonly atMs: number;
	readonly count: number;
	readonly failed: number;
}

export const slotMs: number = steps[0].stepMs;
export const longWindowMs = 300_000;
export const shortWindowMs = 60_000;
/** Fewer bad calls raise no alert: on a quiet operation, one would miss any SLO. */
const badCallsMin = 5;

export type Verdict =
	{ readonly is: 'met' | 'undecided' } | { readonly is: 'missed'; readonly sinceMs: number };

export const slotOf = (timeMs: number): number => timeMs - (timeMs % slotMs);

/**
 * Evaluates an SLO. It is missed if the long and the short window both miss it, and met again when the short one
 * meets it. The miss began with the slot from which on the calls are least likely under the SLO.
 *
 * @param slots Those of the long window, oldest first.
 * @see Beyer et al., "The Site Reliability Workbook", 2018, chapter 5. The start is the maximum-likelihood change point.
 */
export function evaluate(slots: readonly Slot[], target: number, nowMs: number): Verdict {
	const since = (fromMs: number) => totalOf(slots.filter(({ atMs }) => atMs >= fromMs));
	if (since(nowMs - shortWindowMs).reached >= target) return { is: 'met' };
	const long = totalOf(slots);
	if (long.reached >= target) return { is: 'undecided' };
	const evidence = ({ atMs }: Slot): number => logLikelihoodRatio(since(atMs), target);
	const { atMs } = slots.reduce((best, slot) => (evidence(slot) > evidence(best) ? slot : best));
	// Earlier strays do not complete the evidence for a miss, unless they are many.
	const isProven = since(atMs).bad >= badCallsMin || long.bad >= 2 * badCallsMin;
	return isProven ? { is: 'missed', sinceMs: atMs } : { is: 'undecided' };
}

/** How much better the calls' own share explains them than the target does; 0 if they meet it. */
function logLikelihoodRatio({ calls, bad, reached }: Total, target: number): number {
	if (reached >= target) return 0;
	const ofGood = bad === calls ? 0 : (calls - bad) * Math.log(reached / target);
	return ofGood + bad * Math.log((1 - reached) / (1 - target));
}

type Total = Record<'calls' | 'bad' | 'reached', number>;

export function totalOf(slots: readonly Omit<Slot, 'atMs'>[]): Total {
	const calls = slots.reduce((sum, { count }) => sum + count, 0);
	const bad = slots.reduce((sum, { failed }) => sum + failed, 0);
	return { calls, bad, reached: calls === 0 ? 1 : (calls - bad) / calls };
}

/** The calls around a miss. */
export interface Miss {
	/** All of the long window, oldest first. */
	readonly slots: readonly Slot[];
	readonly target: number;
	/** The first slot of the miss. */
	readonly sinceMs: number;
}

/** The likeliest cause among marks, newest first: a fault whose time fits the miss, else such a deploy. */
export function causeOf(marks: readonly Mark[], miss: Miss): Mark | undefined {
	const fitting = marks.filter((mark) => fits(mark, miss));
	return fitting.find(({ kind }) => kind === 'fault') ?? fitting[0];
}

/** A mark is cleared if the miss was there before it, began after its end, or if a whole slot between them met the SLO. */
function fits({ kind, fromMs, toMs }: Mark, { slots, target, sinceMs }: Miss): boolean {
	// A call counts when it ends, which may be after the fault.
	if (kind === 'fault' && toMs + slotMs < sinceMs) return false;
	const own = slots.filter(({ atMs }) => atMs >= sinceMs);
	const before = totalOf(own.filter(({ atMs }) => atMs < slotOf(fromMs))).bad;
	if (before >= Math.min(badCallsMin, totalOf(own).bad / 2)) return false;
	return !slots.some(
		(slot) => slot.atMs >= fromMs && slot.atMs < sinceMs && totalOf([slot]).reached >= target,
	);
}

/** The time of the cause if bad calls followed it at once, else that of the first slot with them. */
export function startOf({ slots, sinceMs }: Miss, cause: Mark | undefined): number {
	// A miss that began late in a slot has left few bad calls there.
	const fromMs = cause === undefined ? sinceMs - slotMs : slotOf(cause.fromMs);
	const firstMs = slots.find(({ atMs, failed }) => failed > 0 && atMs >= fromMs)?.atMs ?? sinceMs;
	return cause !== undefined && cause.fromMs >= firstMs - slotMs ? cause.fromMs : firstMs;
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
