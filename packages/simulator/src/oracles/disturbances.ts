// Compares one disturbed request with the same request alone.
import { type Action, callersOf, outermostOf } from '../recording/records.ts';
import type { Difference } from './difference.ts';
import type { Step } from './dispatcher.ts';
import { factsOfEffect, fieldsOf, type VolatileFields } from './facts.ts';
import { hasLostRequest, haveSameResults, kindOf, repeatedRequestIn } from './observers.ts';
import type { Execution } from './reference-run.ts';
import { excuseFor } from './verdicts.ts';

/** Judges a request of which some work has been postponed. */
export function overtakingIn(
	execution: Execution,
	usual: Execution,
	volatile: VolatileFields,
): Difference | undefined {
	const { steps, resumedAt } = execution;
	// Added rows may record their order, as the running balance of a ledger does.
	const touchedBy = (some: readonly Step[]): readonly string[] =>
		some
			.flatMap(({ changes }) => changes)
			.flatMap((change) => [change.table, ...(change.before ? fieldsOf([change]) : [])]);
	const touched = touchedBy([...steps, ...usual.steps]);
	const fields = volatile
		.unexplained(factsOfEffect(execution), [factsOfEffect(usual)])
		.filter((field) => touched.includes(field));
	const writersIn = (some: readonly Step[]): readonly Step[] =>
		some.filter((step) => touchedBy([step]).some((field) => fields.includes(field)));
	const writers = writersIn(steps);
	const missing = writersIn(usual.steps).find(({ run }) =>
		writers.every((one) => one.run.name !== run.name),
	);
	const { run } = steps.find((one) => one.run.name === missing?.run.name) ?? writers.at(-1) ?? {};
	if (run === undefined) return undefined;
	const excuses = [excuseFor(usual, [], []), excuseFor(execution, steps.slice(resumedAt), [])];
	const found = { execution, references: [usual], run, fields, isSeen: false };
	return { ...found, kind: 'overtaken', ...excuses[0], ...excuses[1] };
}

/** Judges a request whose transactions have run again. */
export function rerunIn(
	execution: Execution,
	alone: Execution,
	volatile: VolatileFields,
): Difference | undefined {
	const { steps } = execution;
	const fields = volatile.unexplained(factsOfEffect(execution), [factsOfEffect(alone)]);
	const writer = steps.find((step) => fieldsOf(step.changes).some((one) => fields.includes(one)));
	const { run } = writer ?? steps[0] ?? {};
	const isSeen = !haveSameResults(execution, alone, volatile);
	if ((fields.length === 0 && !isSeen) || run === undefined) return undefined;
	return { kind: 'rerun', execution, references: [alone], run, fields, isSeen };
}

/** Judges a request that has crashed. The retry of an `idempotent` command may have another result, such as that nothing was left to do. */
export function crashIn(
	execution: Execution,
	alone: Execution,
	volatile: VolatileFields,
): Difference | undefined {
	const { steps, resumedAt, runs } = execution;
	const fields = volatile.unexplained(factsOfEffect(execution), [factsOfEffect(alone)]);
	const common = { execution, references: [alone], fields };
	const repeated = repeatedRequestIn(execution, alone);
	if (repeated !== undefined)
		return { ...common, kind: 'new key', run: repeated.run, action: repeated, isSeen: true };
	const isSeen = hasLostRequest(execution, alone);
	const run = steps[resumedAt - 1]?.run;
	if ((fields.length === 0 && !isSeen) || run === undefined) return undefined;

	const nameOf = (action: Action): string => kindOf({ action });
	const done = new Set(runs.flatMap(({ actions }) => actions.filter(({ end }) => end).map(nameOf)));
	const waiting = callersOf(run).flatMap(({ name, isSaga }) => (isSaga ? [] : name));
	const action = alone.runs
		.flatMap(({ name, actions }) => (waiting.includes(name) ? actions : []))
		.find((one) => ['call', 'fetch'].includes(one.kind) && !done.has(nameOf(one)));
	const isCutShort = action !== undefined && !outermostOf(run).isSaga;
	return {
		...common,
		run,
		isSeen,
		...(isCutShort ? { kind: 'cut short', action } : { kind: 'crash' }),
	};
}
