import { linesOf } from '../recording/call-site.ts';
import { type Recording, textOf } from '../recording/recording.ts';
import type { Action, Draw, HandlerRun } from '../recording/records.ts';
import type { Suspicion } from './suspicion.ts';

/** Code often keeps only the beginning of a random id. Shorter ones would match by chance. */
const PREFIX_LENGTH = 8;

/**
 * Finds sagas that draw an id outside of their steps, and rely on it in several places. A saga that resumes between
 * those draws another one. This needs no crash at the right moment.
 */
export function randomSagas({ runs }: Recording): Suspicion[] {
	return runs.flatMap((run) =>
		(run.draws ?? []).flatMap((draw) => {
			if (draw.text.length < PREFIX_LENGTH) return [];
			const has = (value: unknown): boolean =>
				textOf(value).toLowerCase().includes(draw.text.slice(0, PREFIX_LENGTH));
			const steps = run.actions.filter(({ effects }) => has(effects.map(outputOf)));
			const [first] = steps;
			// Later code may have the id from the journal.
			if (first === undefined || has(first.effects.map(({ end }) => end))) return [];
			const isReused = steps.length > 1 || has(run.end) || has(first.effects.map(callsOf));
			return isReused && linesOf(draw.site).length > 0 ? suspicionOf(run, draw, steps) : [];
		}),
	);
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
