import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { orphanText } from '../findings/orphans.ts';
import { runBatch } from './batch.ts';
import type { SimulationName } from './results.ts';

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
