// `npm run soak -- states [FILE...]`: fails unless the scenarios reach every named state of the platform.
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { runBatch, type SeedRun } from '@flotilla/simulator';
import { type PlatformState, platformStates } from 'flotilla/internal';

/** A state that needs more seeds is as good as untested: it needs a scenario that aims at it. */
const SEEDS_MAX = 10;

const root = fileURLToPath(new URL('../..', import.meta.url));
const given = process.argv.slice(2);
const paths =
	given.length > 0
		? given
		: globSync(
				[
					'tests/simulation/platform/*/*.sim.ts',
					'tests/simulation/findings/{charging,journal,parking,rides}/*.sim.ts',
					'examples/shop/app/src/*.sim.ts',
				],
				{ cwd: root },
			)
				.sort()
				.map((path) => join(root, path));
const missing = new Set(Object.keys(platformStates) as PlatformState[]);
const allReached = new AbortController();

function ran({ simulation, seed, report }: SeedRun): void {
	for (const state of missing) {
		if (report?.states[state] === undefined) continue;
		missing.delete(state);
		console.log(`${state.padEnd(30)} seed ${seed} of '${simulation.name}'`);
	}
	if (missing.size === 0) allReached.abort();
}

for (let seed = 1; seed <= SEEDS_MAX && missing.size > 0; seed++) {
	const { findings } = await runBatch({
		files: paths.map((path) => pathToFileURL(path).href),
		seeds: [seed],
		shrinkAttemptsMax: 0,
		signal: allReached.signal,
		on: { ran },
	});
	for (const { simulation, failure } of findings) {
		console.error(`Seed ${seed} of '${simulation.name}' failed: ${failure.message}`);
		process.exitCode = 1;
	}
}

for (const state of missing) {
	const { description } = platformStates[state];
	console.error(`No scenario reached '${state}' in ${SEEDS_MAX} seeds. ${description}`);
	process.exitCode = 1;
}
if (missing.size === 0) console.log('The scenarios reach every state of the platform.');
