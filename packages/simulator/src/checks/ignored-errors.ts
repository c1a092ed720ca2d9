import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	COMPENSATED,
	callersOf,
	type HandlerRun,
	hasEffect,
	hasSucceeded,
	outermostOf,
	tableOf,
	writesOf,
} from '../recording/records.ts';
import { scalarsIn } from '../recording/values.ts';
import { amountsOf } from './counters.ts';
import { movementsOf } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** `try` is also the way to ignore an error on purpose, usually one of these. */
const NOTHING_TO_DO = /already|duplicate|exists/i;
const OBSTACLE =
	/in_?use|unavailable|conflict|b?locked|inactive|disabled|frozen|suspended|closed|occupied/i;
const SHORTAGE =
	/insufficient|enough|declined|sold_?out|out_?of|exceed|^over|(?<!rate_?)limit|quota|full$|taken|too_?(?:few|low|little)|no_?(?:funds|money|credits?|stock)(?:_?(?:left|available|remaining))?$/i;
const ABSENCE = /^(?:not|unknown|missing|no_?such)|not_?found|ended|expired/i;
/** Another way to say that a row exists. */
const NOT_DELETED = /deleted\w*"? is null/g;
/** A condition with more than equalities. */
const COMPARES = /[<>]|\b(?:is|between)\b/;

/** Finds handlers that succeed although they have not got what they asked for, and never looked at the result of `try`. */
export function ignoredErrors({ runs }: Recording): Suspicion[] {
	const succeeded = new Set(
		runs.filter((run) => !run.isDelegated && hasSucceeded(run)).map(({ key }) => key),
	);
	let debits: ReadonlySet<string> | undefined;
	const isDebit = (address: string): boolean => {
		debits ??= new Set(runs.filter(hasDebited).map((run) => run.address));
		return debits.has(address);
	};
	return runs
		.filter((run) => hasSucceeded(run) && succeeded.has(outermostOf(run).key))
		.flatMap(({ actions }) => actions.filter((action) => isIgnored(action, isDebit)))
		.map(suspicionOf);
}

/** Whether a command has lowered a counter by an amount from its input. */
function hasDebited({ kind, input, transactions }: HandlerRun): boolean {
	const writes = kind === 'command' ? transactions.flatMap(writesOf) : [];
	const given = scalarsIn(input);
	return writes
		.filter((write) => amountsOf(write).some((amount) => given.includes(amount)))
		.flatMap(movementsOf)
		.some(({ write, resource, direction }) => direction < 0 && resource !== tableOf(write));
}

/** @param isDebit Whether a command has debited in any of its calls. */
function isIgnored(action: Action, isDebit: (address: string) => boolean): boolean {
	const { unreadError: code, run } = action;
	if (code === undefined || NOTHING_TO_DO.test(code)) return false;
	// A step with a compensation acquires something.
	const acquires = [action, ...callersOf(run).map(({ cause }) => cause)].some(
		(one) => one?.options === COMPENSATED,
	);
	// A release or an optional step lowers a counter too, and may well find nothing to do.
	const isRejectedDebit = (): boolean =>
		!ABSENCE.test(code) &&
		callsOf(action).some((call) => isDebit(call.target) && !hasFoundNothing(call));
	const isNeeded =
		SHORTAGE.test(code) ||
		(isAmidCompensations(action) && (OBSTACLE.test(code) || isRejectedDebit()));
	return (acquires || isNeeded) && continuesAfter(action);
}

function callsOf({ effects }: Action): readonly Action[] {
	return effects.flatMap(({ actions }) => actions.filter(({ kind }) => kind === 'call'));
}

/** Whether no statement of the callee can have compared a balance. A repeated call has none: it gets the stored response. */
function hasFoundNothing({ effects }: Action): boolean {
	return effects
		.flatMap(({ transactions }) => transactions.flatMap(({ statements }) => statements))
		.filter(({ shape }) => !shape.isPlatform)
		.every(
			({ shape, rows, changes, error }) =>
				!rows?.length &&
				!changes &&
				error === undefined &&
				!COMPARES.test(shape.condition.replaceAll(NOT_DELETED, '')),
		);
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
