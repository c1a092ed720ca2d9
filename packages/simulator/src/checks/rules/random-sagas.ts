import { linesOf } from '../../recording/call-site.ts';
import { type Recording, textOf } from '../../recording/recording.ts';
import type { Action, Draw, HandlerRun } from '../../recording/records.ts';
import type { Suspicion } from '../suspicion.ts';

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
			const ids = attempts.map(({ draws }) => draws?.[index]?.texts ?? []);
			const steps = stepsRelyingOn(ids, attempts);
			const isFound = steps.length > 0 && linesOf(draw.site).length > 0;
			if (!isFound) return [];
			// A row may hold an id that only labels an attempt. A command with another input is no retry of the first one.
			const isCertain = steps.some(({ effects }) =>
				hasId(effects.map(commandInputsOf), ids.flat()),
			);
			return { ...suspicionOf(attempts.at(-1) as HandlerRun, draw, steps), isCertain };
		}),
	);
}

/**
 * Returns the steps that use an id; none if another id after a resumption would do no harm.
 *
 * @param ids The spellings of the id of each attempt.
 */
function stepsRelyingOn(
	ids: readonly (readonly string[])[],
	attempts: readonly HandlerRun[],
): readonly Action[] {
	const texts = ids.flat();
	const all = attempts.flatMap(({ actions }) => actions);
	const using = all.filter(({ effects }) => hasId(effects.map(outputOf), texts));
	const [first] = using;
	if (first === undefined) return [];
	const upToFirst = all.slice(0, all.indexOf(first) + 1).map(({ target }) => target);
	const journal = all
		.filter(({ target }) => upToFirst.includes(target))
		.flatMap(({ effects }) => effects.map(({ end }) => end));
	const later = using
		.filter(({ target }) => !upToFirst.includes(target))
		.map(({ effects }) => effects.map(outputOf));
	// A later step may still take it from the variable, and then has the id of another attempt.
	const isFromJournal =
		hasId(journal, texts) && ids.every((id) => hasId(journal, id) || !hasId(later, id));
	const steps = [...new Map(using.map((step) => [step.target, step])).values()];
	const isReused =
		steps.length > 1 || hasId([attempts.at(-1)?.end, first.effects.map(callsOf)], texts);
	return isReused && !isFromJournal ? steps : [];
}

function hasId(value: unknown, spellings: readonly string[]): boolean {
	const json = textOf(value).toLowerCase();
	return spellings.some((text) => json.includes(text));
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

function commandInputsOf({ actions }: HandlerRun): unknown {
	return actions
		.filter(({ kind, isQuery }) => kind === 'call' && !isQuery)
		.map(({ input }) => input);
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
