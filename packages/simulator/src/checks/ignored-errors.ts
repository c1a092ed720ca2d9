import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	COMPENSATED,
	callersOf,
	hasEffect,
	hasSucceeded,
	outermostOf,
} from '../recording/records.ts';
import type { Suspicion } from './suspicion.ts';

/** `try` is also the way to ignore an error on purpose, usually one of these. */
const NOTHING_TO_DO = /already|duplicate|exists/i;
const OBSTACLE = /in_?use|unavailable|conflict|blocked|frozen|suspended|closed|occupied/i;
const SHORTAGE =
	/insufficient|enough|declined|sold_?out|out_?of|exceed|^over|(?<!rate_?)limit|quota|full$|taken/i;

/** Finds handlers that succeed although they have not got what they asked for, and never looked at the result of `try`. */
export function ignoredErrors({ runs }: Recording): Suspicion[] {
	const succeeded = new Set(
		runs.filter((run) => !run.isDelegated && hasSucceeded(run)).map(({ key }) => key),
	);
	return runs
		.filter((run) => hasSucceeded(run) && succeeded.has(outermostOf(run).key))
		.flatMap(({ actions }) => actions.filter(isIgnored))
		.map(suspicionOf);
}

function isIgnored(action: Action): boolean {
	const { unreadError: code, run } = action;
	if (code === undefined || NOTHING_TO_DO.test(code)) return false;
	// A step with a compensation acquires something.
	const acquires = [action, ...callersOf(run).map(({ cause }) => cause)].some(
		(one) => one?.options === COMPENSATED,
	);
	const isNeeded = SHORTAGE.test(code) || (OBSTACLE.test(code) && isAmidCompensations(action));
	return (acquires || isNeeded) && continuesAfter(action);
}

/** A saga prepares compensations because a later step may fail. That is hardly its last one. */
function isAmidCompensations({ kind, run, order }: Action): boolean {
	if (kind !== 'step') return false;
	const steps = run.actions.filter((one) => one.kind === 'step');
	return (
		steps.some((one) => one.order < order && one.options === COMPENSATED) &&
		steps.some((one) => one.order > order)
	);
}

/** A handler that does nothing more may have checked in another way, such as with `in`. */
function continuesAfter({ run, order, atMs }: Action): boolean {
	const { actions, transactions } = outermostOf(run);
	return (
		transactions.some(hasEffect) || actions.some((one) => one.order > order && one.atMs > atMs)
	);
}

function suspicionOf({ kind, target, unreadError, run, site, effects }: Action): Suspicion {
	const source = kind === 'step' ? `the step '${target}'` : target;
	return {
		check: 'ignored-condition',
		name: `${run.name} ignores an error of ${source}`,
		summary: `${run.name} got '${unreadError}' as the result of ${source}. It never read that result, and succeeded.`,
		lines: [{ role: 'ignored', sites: [site], isOwn: true }],
		remedy: 'Check `ok` of the result: `try` does not throw declared errors.',
		runs: [run, ...effects],
		atMs: run.end?.atMs as number,
	};
}
