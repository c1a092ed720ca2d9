import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { simulateCores } from '@flotilla/simulator/cores';
import { type Found, type Mutant, replacementsOf } from './mutant.ts';

const sources = fileURLToPath(new URL('../../packages/protocols/src', import.meta.url));

/** Runs the schedule of a bug, then its seeds in a copy of `@flotilla/protocols`. */
export async function huntInCores(mutant: Mutant, seeds: readonly number[]): Promise<Found> {
	if (failsSchedule(mutant)) return { runs: 1, by: `schedule by hand: ${mutant.schedule?.[1]}` };
	if (mutant.simulations.length === 0) return { runs: undefined, by: '' };
	using copy = mkdtempDisposableSync(join(tmpdir(), 'flotilla-mutant-'));
	cpSync(sources, copy.path, { recursive: true });
	writeFileSync(join(copy.path, 'package.json'), '{ "type": "module" }');
	for (const [url, source] of replacementsOf(mutant)) {
		writeFileSync(join(copy.path, relative(sources, fileURLToPath(url))), source);
	}
	for (const name of mutant.simulations) {
		const protocols = await import(pathToFileURL(join(copy.path, 'index.ts')).href);
		for (const [index, seed] of seeds.entries()) {
			const { failure } = simulateCores(protocols[name], { seed });
			if (failure !== undefined) return { runs: index + 1, by: `${failure.kind}: ${failure.name}` };
		}
	}
	return { runs: undefined, by: '' };
}

function failsSchedule(mutant: Mutant): boolean {
	if (mutant.schedule === undefined) return false;
	const [file, name] = mutant.schedule;
	const plant = `import { registerHooks } from 'node:module';
		const sources = ${JSON.stringify(Object.fromEntries(replacementsOf(mutant)))};
		registerHooks({ load: (url, _, next) => ({ ...next(url), ...(url in sources && { source: sources[url] }) }) });`;
	const args = [
		'--conditions=flotilla-src',
		`--import=data:text/javascript,${encodeURIComponent(plant)}`,
		`--test-name-pattern=${RegExp.escape(name)}$`,
		join(sources, file),
	];
	// A source that does not load fails too, but without an assertion.
	return spawnSync(process.execPath, args, { encoding: 'utf8' }).stdout.includes('ERR_ASSERTION');
}
