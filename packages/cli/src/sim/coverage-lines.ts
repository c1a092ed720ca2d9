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
/** Each takes a line. More would push the findings off the screen. */
const HINTS_MAX = 12;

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
		...guessLines(coverage),
		...focusLines(coverage),
		...(app !== undefined && needsWorld ? scenarioLines(basename(fileURLToPath(app))) : []),
	];
}

function guessLines(coverage: readonly CoverageItem[]): readonly string[] {
	const guessed = coverage.filter(({ kind }) => kind === 'guess');
	const title = 'Servers whose responses were guessed, so code for other responses was not tested';
	if (guessed.length === 0) return [];
	return [paint('yellow', `  ${title} (see \`world.double\`):`), ...namesOf(guessed)];
}

function focusLines(coverage: readonly CoverageItem[]): readonly string[] {
	const rejected = coverage.find(
		({ count, hint }) => count === 0 && hint?.includes('Create the data'),
	);
	return rejected === undefined
		? []
		: [`  If other commands must come first, steer every run there: --focus ${rejected.name}`];
}

function scenarioLines(app: string): readonly string[] {
	return [
		`  \`world\` belongs to a scenario. Create ${parse(app).name}.sim.ts beside the app:`,
		"    import { simulation } from '@flotilla/simulator';",
		`    export default simulation('app', import.meta.resolve('./${app}'), {}, (world) => world.runWorkload({ … }));`,
	];
}

/** Qualifies "Nothing found" if the runs have left operations untested. Empty otherwise. */
export function caveatOf(coverage: readonly CoverageItem[]): string {
	const operations = operationsOf(coverage);
	const missing = operations.filter(({ count }) => count === 0);
	// Only a generated workload gives hints. A scenario may be about few operations on purpose.
	const isGenerated = missing.some(({ hint }) => hint !== undefined);
	if (!hasNoSuccess(coverage)) {
		const share = `${missing.length} of ${operations.length} operations`;
		return isGenerated ? `, but ${share} never succeeded` : '';
	}
	const remedy = '. To generate calls, add `await world.runWorkload()` to the scenario';
	return `, but no operation succeeded${isGenerated ? '' : remedy}`;
}

/** Whether the app has operations, and none of them has succeeded. */
export function hasNoSuccess(coverage: readonly CoverageItem[]): boolean {
	const operations = operationsOf(coverage);
	return operations.length > 0 && operations.every(({ count }) => count === 0);
}

function operationsOf(coverage: readonly CoverageItem[]): readonly CoverageItem[] {
	return coverage.filter(({ kind }) => kind === 'operation');
}

function namesOf(items: readonly CoverageItem[]): readonly string[] {
	const hinted = items.filter(({ hint }) => hint !== undefined).slice(0, HINTS_MAX);
	const plain = items.filter((item) => !hinted.includes(item)).map(({ name }) => name);
	const others =
		plain.length > NAMES_MAX ? ` and ${plain.length - NAMES_MAX} more (see --json)` : '';
	return [
		...hinted.map(({ name, hint }) => `    ${name}: ${hint}`),
		...(plain.length === 0 ? [] : [`    ${plain.slice(0, NAMES_MAX).join(', ')}${others}`]),
	];
}
