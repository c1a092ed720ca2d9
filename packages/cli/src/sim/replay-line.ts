import { shellWord, shownPath } from '@flotilla/server/cli';
import { type BatchFinding, generatedName } from '@flotilla/simulator';
import type { SimArguments } from './request.ts';

/** Returns the command that repeats the run of a finding, with all relevant options. */
export function replayLine(
	{ simulation, seed, regression, focus }: BatchFinding,
	{ faults, for: forMs, rollout }: SimArguments,
): string {
	if (regression !== undefined) {
		return `npx flotilla sim ${shellWord(shownPath(regression))} --trace`;
	}
	const words = ['npx', 'flotilla', 'sim', shownPath(simulation.file), '--seed', String(seed)];
	if (simulation.name !== generatedName) words.push('--simulation', simulation.name);
	if (focus !== undefined) words.push('--focus', focus);
	if (faults !== undefined) words.push('--faults', faults.join(','));
	if (forMs !== undefined) words.push('--for', `${forMs}ms`);
	if (rollout !== undefined) words.push('--rollout', ...rollout);
	return [...words, '--trace'].map(shellWord).join(' ');
}
