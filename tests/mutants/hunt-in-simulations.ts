import type { SimulationName } from '@flotilla/simulator';
import type { SeedWorker } from '../../packages/simulator/src/batch/seed-worker.ts';
import { type Found, type Mutant, replacementsOf } from './mutant.ts';

interface Hunt {
	readonly simulations: readonly SimulationName[];
	readonly seeds: readonly number[];
	readonly worker: SeedWorker;
}

/**
 * Runs the seeds of each simulation with the bug planted, until one fails.
 *
 * @throws {Error} A simulation does not exist or cannot start.
 */
export async function huntInSimulations(
	mutant: Mutant,
	{ simulations, seeds, worker }: Hunt,
): Promise<Found> {
	const missing = mutant.simulations.find((name) => !simulations.some((one) => one.name === name));
	if (missing !== undefined) throw new Error(`${mutant.name}: there is no simulation '${missing}'`);
	const replacements = replacementsOf(mutant);
	let runs = 0;
	for (const { file, name } of simulations) {
		for (const seed of seeds) {
			runs++;
			const reply = await worker.ask({ kind: 'run', file, name, options: { replacements, seed } });
			if (reply.kind === 'ran') {
				const [failure] = reply.report.failures;
				if (failure === undefined) continue;
				if (failure.kind !== 'stuck') return { runs, by: `${failure.kind}: ${failure.name}` };
			} else if (reply.kind !== 'lost') {
				throw new Error(`${mutant.name}: '${name}' cannot start: ${JSON.stringify(reply)}`);
			}
			// A run that exceeds its CPU time, or loses its thread, has checked nothing.
			console.error(`${mutant.name}: seed ${seed} did not finish and does not count`);
			await worker.close();
		}
	}
	return { runs: undefined, by: '' };
}
