import type { Failure } from '../kernel/assertions.ts';
import type { AppUrl, SimulateOptions } from '../simulation/options.ts';
import type { Report } from '../simulation/report.ts';
import { bearsRestarts, versionsOf } from '../simulation/rollout.ts';
import { simulate } from '../simulation/simulate.ts';
import type { Simulation } from '../simulation/simulation.ts';
import type { Rerun } from './attempts.ts';
import { type Finding, investigate, unshrunk } from './investigate.ts';

/** The options for one seed of a simulation. They override its own, except `limits`, which its own override. */
export type SeedOptions = Pick<SimulateOptions, 'seed'> &
	Partial<
		Pick<
			SimulateOptions,
			| 'only'
			| 'calls'
			| 'oracles'
			| 'focus'
			| 'warnings'
			| 'settings'
			| 'entries'
			| 'replacements'
			| 'ownPlatform'
			| 'drain'
			| 'engine'
			| 'faults'
			| 'forMs'
			| 'rollout'
			| 'from'
			| 'encryptionKey'
			| 'limits'
		>
	>;

/** Runs one seed of a simulation. One whose faults end no process gets only the new version of a `rollout`. */
export function runSeed(simulation: Simulation, options: SeedOptions): Promise<Report> {
	return simulate(...argumentsOf(simulation, options), simulation.scenario);
}

/** Returns the app and the options with which a seed runs. */
export function argumentsOf(
	{ app, options: own }: Simulation,
	options: SeedOptions,
): readonly [AppUrl, SimulateOptions] {
	const limits = { ...options.limits, ...own.limits };
	const { rollout, ...others } = options;
	if (rollout !== undefined && !bearsRestarts(own)) {
		return [versionsOf(app, options).new, { ...own, ...others, limits }];
	}
	return [app, { ...own, ...options, limits }];
}

/** Shrinks the failure of a seed: see `investigate`. */
export async function investigateSeed(
	simulation: Simulation,
	options: SeedOptions,
	report: Report,
	shrinking?: Parameters<typeof investigate>[2],
): Promise<Finding> {
	// The oracles have shrunk it already.
	if (options.oracles)
		return withSelectionOf(
			options,
			unshrunk(report, shrinking?.failure ?? (report.failures[0] as Failure)),
		);
	const rerun: Rerun = (more) => runSeed(simulation, { ...options, ...more });
	return withSelectionOf(options, await investigate(report, rerun, shrinking));
}

/** If shrinking has removed nothing, a replay still needs the faults and the calls of the first run. */
export function withSelectionOf({ only, calls, oracles }: SeedOptions, finding: Finding): Finding {
	const counterexample = typeof oracles === 'object' && { counterexample: oracles };
	return { ...(only && { only }), ...(calls && { calls }), ...counterexample, ...finding };
}

/** Returns each `sometimes` of a batch that never happened. */
export function neverHappened(reports: readonly Pick<Report, 'sometimes'>[]): readonly string[] {
	const counts = new Map<string, number>();
	for (const { sometimes } of reports) {
		for (const [name, count] of Object.entries(sometimes)) {
			counts.set(name, (counts.get(name) ?? 0) + count);
		}
	}
	return [...counts].filter(([, count]) => count === 0).map(([name]) => name);
}
