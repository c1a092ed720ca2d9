import { basename, parse } from 'node:path';
import { fileURLToPath } from 'node:url';
import { paint } from '@flotilla/server/cli';
import type { CoverageItem } from '@flotilla/simulator';

const KINDS: readonly (readonly [kind: CoverageItem['kind'], plural: string, title: string])[] = [
	['operation', 'operations', 'Operations that never succeeded'],
	['error', 'declared errors', 'Errors that were never thrown'],
	['step', 'saga steps', 'Steps that never completed'],
	['compensation', 'compensations', 'Compensations that never completed'],
	['timer', 'timers', 'Jobs and sagas that always had another timer, so their end was not tested'],
	['state', 'states of the platform', 'States that were never reached'],
];

const NAMES_MAX = 12;

/**
 * Says how much of the app and of the platform a batch has reached, and names the rest.
 *
 * @param app The URL of the app, if it ran without a scenario.
 */
export function coverageLines(coverage: readonly CoverageItem[], app?: string): readonly string[] {
	const groups = KINDS.map(([kind, plural, title]) => {
		const all = coverage.filter((item) => item.kind === kind);
		return { plural, title, all, missing: all.filter(({ count }) => count === 0) };
	}).filter(({ all }) => all.length > 0);
	if (groups.length === 0) return [];
	const shares = groups.map(
		({ plural, all, missing }) => `${all.length - missing.length}/${all.length} ${plural}`,
	);
	const needsWorld = coverage.some(
		({ count, hint }) => count === 0 && hint?.includes('runWorkload'),
	);
	return [
		`Reached ${shares.join(', ')}`,
		...groups.flatMap(({ title, missing }) =>
			missing.length === 0 ? [] : [paint('yellow', `  ${title}:`), ...namesOf(missing)],
		),
		...(app !== undefined && needsWorld ? scenarioLines(basename(fileURLToPath(app))) : []),
	];
}

function scenarioLines(app: string): readonly string[] {
	return [
		`  \`world\` belongs to a scenario. Create ${parse(app).name}.sim.ts beside the app:`,
		"    import { simulation } from '@flotilla/simulator';",
		`    export default simulation('app', import.meta.resolve('./${app}'), {}, (world) => world.runWorkload({ … }));`,
	];
}

/** Qualifies "Nothing found" if the runs have tested little. Empty otherwise. */
export function caveatOf(coverage: readonly CoverageItem[]): string {
	if (hasOnlyFailedCalls(coverage)) return ', but no operation succeeded';
	const operations = coverage.filter(({ kind }) => kind === 'operation');
	const missing = operations.filter(({ count }) => count === 0);
	// Only a generated workload gives hints. A scenario may be about few operations on purpose.
	if (missing.filter(({ hint }) => hint !== undefined).length > operations.length / 2)
		return ', but most operations never succeeded';
	if (operations.length === 0 || missing.length < operations.length) return '';
	return ', but no operation succeeded. To generate calls, add `await world.runWorkload()` to the scenario';
}

/** Whether a generated workload, which alone gives hints, has got no operation to succeed. */
export function hasOnlyFailedCalls(coverage: readonly CoverageItem[]): boolean {
	const operations = coverage.filter(({ kind }) => kind === 'operation');
	return (
		operations.every(({ count }) => count === 0) &&
		operations.some(({ hint }) => hint !== undefined)
	);
}

function namesOf(items: readonly CoverageItem[]): readonly string[] {
	const plain = items.filter(({ hint }) => hint === undefined).map(({ name }) => name);
	const others =
		plain.length > NAMES_MAX ? ` and ${plain.length - NAMES_MAX} more (see --json)` : '';
	return [
		...items.flatMap(({ name, hint }) => (hint === undefined ? [] : `    ${name}: ${hint}`)),
		...(plain.length === 0 ? [] : [`    ${plain.slice(0, NAMES_MAX).join(', ')}${others}`]),
	];
}
