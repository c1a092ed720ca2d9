import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Regression, readRegression } from '../findings/regression.ts';
import { generatedName } from '../simulation/simulation.ts';
import { runBatch } from './batch.ts';
import type { SimulationName } from './results.ts';

const TESTS = '**/*.{test,spec}.{js,cjs,mjs,ts,cts,mts}';
const SKIPPED = new Set(['node_modules', 'dist']);

/**
 * Explains why nothing can replay a saved finding, as after a rename or a move, and what to do. Returns `undefined` if
 * something can, or if the file is not a regression.
 *
 * @param file The path of a file in a directory `regressions`.
 * @param simulations The names of the simulations in the files beside that directory.
 */
export function orphanText(file: string, simulations: readonly string[]): string | undefined {
	let regression: Regression;
	try {
		regression = readRegression(file);
	} catch {
		// Other tools have such directories too.
		return undefined;
	}
	const { simulation, module = 'app.ts' } = regression;
	const directory = resolve(file, '../..');
	if (simulations.includes(simulation) || hasSimTest(directory, simulation)) return undefined;
	const start = `${relative('.', file)} was not replayed:`;
	if (simulation !== generatedName)
		return `${start} no simulation beside its directory is named '${simulation}'. Correct its \`simulation\`, move it, or delete it.`;
	const app = resolve(directory, module);
	if (existsSync(app)) return undefined;
	return `${start} ${relative('.', app)} does not exist. Move it to \`regressions/\` beside the app, or delete it.`;
}

/** A `simTest` may define its simulation in the file of the test. */
function hasSimTest(directory: string, simulation: string): boolean {
	return globSync(TESTS, { cwd: directory, exclude: (path) => SKIPPED.has(basename(path)) })
		.map((file) => readFileSync(join(directory, file), 'utf8'))
		.some((text) => text.includes('simTest(') && text.includes(simulation));
}

/**
 * Describes the saved findings beside a file that no simulation replays. All files of a directory share its `regressions`.
 *
 * @param own The simulations of that file.
 */
export async function orphansBeside(
	path: string,
	own: readonly SimulationName[],
): Promise<readonly string[]> {
	const directory = dirname(path);
	const find = (pattern: string): readonly string[] =>
		globSync(pattern, { cwd: directory })
			.sort()
			.map((name) => join(directory, name));
	const saved = find('regressions/*.json');
	const orphansWith = (simulations: readonly SimulationName[]): readonly string[] => {
		const names = simulations.map(({ name }) => name);
		return saved.flatMap((file) => orphanText(file, names) ?? []);
	};
	const orphans = orphansWith(own);
	const files = find('*.sim.{js,mjs,ts,mts}')
		.filter((file) => file !== path)
		.map((file) => pathToFileURL(file).href);
	if (orphans.length === 0 || files.length === 0) return orphans;
	return runBatch({ files, seeds: [], jobs: 1 }).then(
		({ simulations }) => orphansWith([...own, ...simulations]),
		// A file that cannot be loaded fails its own test, and may have these simulations.
		() => [],
	);
}
