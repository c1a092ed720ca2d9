import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { simulateCores } from '@flotilla/simulator';
import { type Found, type Mutant, replacementsOf } from './mutant.ts';

const sources = fileURLToPath(new URL('../../packages/protocols/src', import.meta.url));

/** Plants a bug in a copy of `@flotilla/protocols`, and runs its seeds or its schedule there. */
export async function huntInCores(mutant: Mutant, seeds: readonly number[]): Promise<Found> {
	using copy = mkdtempDisposableSync(join(tmpdir(), 'flotilla-mutant-'));
	cpSync(sources, copy.path, { recursive: true });
	writeFileSync(join(copy.path, 'package.json'), '{ "type": "module" }');
	for (const [url, source] of replacementsOf(mutant)) {
		writeFileSync(join(copy.path, relative(sources, fileURLToPath(url))), source);
	}
	if (mutant.schedule !== undefined) {
		const [file, name] = mutant.schedule;
		const args = [`--test-name-pattern=${RegExp.escape(name)}$`, join(copy.path, file)];
		const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
		// A copy that does not load fails too, but without an assertion.
		if (stdout.includes('ERR_ASSERTION')) return { runs: 1, by: `schedule by hand: ${name}` };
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
