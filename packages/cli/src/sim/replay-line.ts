import { shellWord, shownPath } from '@flotilla/server/cli';
import { type BatchFinding, generatedName, readRegression } from '@flotilla/simulator';
import type { SimArguments } from './request.ts';
import type { SavedFinding } from './saved-finding.ts';

/** With more faults, the line has the whole seed. */
const IDS_MAX = 40;

/**
 * Returns the command that repeats the run of a finding, with all relevant options. That is the shrunk run, which has
 * the story, unless it takes a file to replay that one.
 */
export function replayLine(
	finding: BatchFinding,
	typed: SimArguments,
	saved: SavedFinding | undefined,
): string {
	const { simulation, regression, focus, investigated } = finding;
	const { faults, for: forMs, engine, from, rollout, strict } = typed;
	if (regression !== undefined) return regressionLine(shownPath(regression), typed);
	// Calls do not fit on a line.
	const isShort =
		investigated?.only !== undefined &&
		investigated.calls === undefined &&
		investigated.only.length <= IDS_MAX;
	const { seed, only } =
		isShort && saved?.regression === undefined ? investigated : { ...typed, seed: finding.seed };
	const words = ['npx', 'flotilla', 'sim', shownPath(simulation.file), '--seed', String(seed)];
	if (only !== undefined) words.push('--only', only.join(',') || 'none');
	if (simulation.name !== generatedName) words.push('--simulation', simulation.name);
	if (focus !== undefined) words.push('--focus', focus);
	if (faults !== undefined) words.push('--faults', faults.join(','));
	if (forMs !== undefined) words.push('--for', `${forMs}ms`);
	if (engine !== undefined) words.push('--engine', engine);
	if (from !== undefined) words.push('--from', from);
	if (rollout !== undefined) words.push('--rollout', ...rollout);
	if (strict && simulation.name !== generatedName) words.push('--strict');
	// A trace shows the run of the seed, not the search of the oracles.
	if (investigated?.counterexample === undefined) words.push('--trace');
	return words.map(shellWord).join(' ');
}

/** Returns the command that replays a saved finding. */
export function regressionLine(path: string, { from }: SimArguments): string {
	const needsSnapshot = from !== undefined && readRegression(path).snapshotTakenAt !== undefined;
	const words = ['npx', 'flotilla', 'sim', path, ...(needsSnapshot ? ['--from', from] : [])];
	return [...words, '--trace'].map(shellWord).join(' ');
}
