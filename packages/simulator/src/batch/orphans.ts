import { globSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { readRegression } from '../findings/regression.ts';
import { generatedName } from '../simulation/simulation.ts';
import { runBatch } from './batch.ts';
import type { SimulationName } from './results.ts';

/** A saved finding that has lost its simulation, as after a rename or a move. */
export interface Orphan {
	/** Names the file, and says what to do. */
	readonly text: string;
	/** `false` if the project also defines simulations outside of `*.sim.ts`, whose names may be computed. */
	readonly isCertain: boolean;
}

const SKIPPED = /^(?:node_modules|dist)$|\.sim\.m?[jt]s$/;
const DEFINITION = /\b(?:simTest|simulation)\(\s*(?:(['"`])(.*?)\1)?/g;

/**
 * Returns the saved findings of scenarios that nothing replays. Ignores files that are no regressions.
 *
 * @param files The paths of files in directories named `regressions`, which no `*.sim.ts` beside these has claimed.
 */
export function orphansAmong(files: readonly string[]): readonly Orphan[] {
	const namesByRoot = new Map<string, readonly (string | undefined)[]>();
	return files.flatMap((file) => {
		const name = simulationOf(file);
		if (name === undefined || name === generatedName) return [];
		const root = projectOf(file);
		const others = namesByRoot.getOrInsertComputed(root, () => otherNamesIn(root));
		if (others.includes(name)) return [];
		const text = `${relative('.', file)} was not replayed: no simulation beside its directory is named '${name}'. Unless a test replays it, correct its \`simulation\`, move it, or delete it.`;
		return { text, isCertain: others.length === 0 };
	});
}

/**
 * Returns the orphans beside one file. All files of a directory share its `regressions`.
 *
 * @param path The absolute path of a `*.sim.ts`.
 * @param own The simulations of that file.
 * @param signal Ends the import of the other files, and the search without a result.
 */
export async function orphansBeside(
	path: string,
	own: readonly SimulationName[],
	signal?: AbortSignal,
): Promise<readonly Orphan[]> {
	const directory = dirname(path);
	const find = (pattern: string): readonly string[] =>
		globSync(pattern, { cwd: directory })
			.sort()
			.map((name) => join(directory, name));
	const saved = notClaimedBy(own, find('regressions/*.json'));
	const files = find('*.sim.{js,mjs,ts,mts}')
		.filter((file) => file !== path)
		.map((file) => pathToFileURL(file).href);
	if (saved.length === 0 || files.length === 0) return orphansAmong(saved);
	return runBatch({ files, seeds: [], jobs: 1, ...(signal && { signal }) }).then(
		({ simulations, isStopped }) =>
			isStopped ? [] : orphansAmong(notClaimedBy(simulations, saved)),
		// A file that cannot be loaded fails its own test, and may have these simulations.
		() => [],
	);
}

function notClaimedBy(
	simulations: readonly SimulationName[],
	files: readonly string[],
): readonly string[] {
	const names = [generatedName, ...simulations.map(({ name }) => name)];
	return files.filter((file) => !names.includes(simulationOf(file) ?? generatedName));
}

function simulationOf(file: string): string | undefined {
	try {
		return readRegression(file).simulation;
	} catch {
		// Other tools have such directories too.
		return undefined;
	}
}

/** A test that replays a finding may be anywhere in the project, in which commands and test runners usually start. */
function projectOf(file: string): string {
	const directory = resolve(file, '../..');
	return directory.startsWith(process.cwd() + sep) ? process.cwd() : directory;
}

/** The names of the simulations that tests and other modules of the project define; `undefined` for one that is no literal. */
function otherNamesIn(cwd: string): readonly (string | undefined)[] {
	return globSync('**/*.{js,cjs,mjs,ts,cts,mts}', {
		cwd,
		withFileTypes: true,
		exclude: ({ name }) => SKIPPED.test(name),
	})
		.filter((entry) => entry.isFile() && !SKIPPED.test(entry.name))
		.map(({ parentPath, name }) => readFileSync(resolve(cwd, parentPath, name), 'utf8'))
		.filter((text) => text.includes('@flotilla/simulator'))
		.flatMap((text) => [...text.matchAll(DEFINITION)].map(([, , name]) => name));
}
