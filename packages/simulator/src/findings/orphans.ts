import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { generatedName } from '../simulation/simulation.ts';
import { type Regression, readRegression } from './regression.ts';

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
