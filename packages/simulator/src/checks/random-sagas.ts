import { linesOf } from '../recording/call-site.ts';
import { type Recording, textOf } from '../recording/recording.ts';
import type { Action, Draw, HandlerRun } from '../recording/records.ts';
import type { Suspicion } from './suspicion.ts';

/**
 * Finds sagas that draw an id outside of their steps, and rely on it in several places. A saga that resumes between
 * those draws another one. This needs no crash at the right moment.
 */
export function randomSagas({ runs }: Recording): Suspicion[] {
	const sagas = Map.groupBy(
		runs.filter(({ draws }) => draws !== undefined),
		({ key }) => key,
	);
	return [...sagas.values()].flatMap((attempts) =>
		(attempts.at(-1)?.draws ?? []).flatMap((draw, index) => {
			// Each attempt makes the same draws, with other results.
			const texts = attempts.flatMap(({ draws }) => draws?.[index]?.texts ?? []);
			const steps = stepsRelyingOn(texts, attempts);
			const isFound = steps.length > 0 && linesOf(draw.site).length > 0;
			return isFound ? suspicionOf(attempts.at(-1) as HandlerRun, draw, steps) : [];
		}),
	);
}

/** Returns the steps that use an id; none if another id after a resumption would do no harm. */
function stepsRelyingOn(
	texts: readonly string[],
	attempts: readonly HandlerRun[],
): readonly Action[] {
	const has = (value: unknown): boolean => {
		const json = textOf(value).toLowerCase();
		return texts.some((text) => json.includes(text));
	};
	const all = attempts.flatMap(({ actions }) => actions);
	const using = all.filter(({ effects }) => has(effects.map(outputOf)));
	const [first] = using;
	if (first === undefined) return [];
	const upToFirst = all.slice(0, all.indexOf(first) + 1).flatMap(({ effects }) => effects);
	const isInJournal = has(upToFirst.map(({ end }) => end));
	const steps = [...new Map(using.map((step) => [step.target, step])).values()];
	const isReused = steps.length > 1 || has(attempts.at(-1)?.end) || has(first.effects.map(callsOf));
	return isReused && !isInJournal ? steps : [];
}

/** The values that a step has passed on. */
function outputOf({ actions, transactions }: HandlerRun): unknown {
	const statements = transactions
		.flatMap((transaction) => transaction.statements)
		.filter(({ shape }) => !shape.isPlatform);
	return [actions.map(({ input }) => input), statements.map(({ statement }) => statement.values)];
}

/** A retry must repeat these with the same input. */
function callsOf({ actions }: HandlerRun): unknown {
	return actions.filter(({ kind }) => kind === 'call').map(({ input }) => input);
}

function suspicionOf(run: HandlerRun, { site }: Draw, steps: readonly Action[]): Suspicion {
	return {
		check: 'nondeterministic-saga',
		name: `${run.name} draws an id outside of a step`,
		summary: `${run.name} draws a random id in the code between its steps. That code runs again whenever the saga resumes, and then continues with another id.`,
		lines: [
			{ role: 'drawn', sites: [site], isOwn: true },
			...steps.slice(0, 2).map((step) => ({ role: 'used', sites: [step.site], isOwn: false })),
		],
		remedy: 'Use `commandId`, or return the id from a separate step.',
		runs: [run, ...steps.flatMap(({ effects }) => effects)],
		atMs: run.end?.atMs ?? (steps.at(-1) as Action).atMs,
	};
}
