import { rejectUnknownOptions } from 'flotilla/internal';
import { Batch } from './batch-run.ts';
import type { BatchOptions, BatchResult } from './results.ts';

/**
 * Runs seeds of simulations in worker threads, and shrinks the findings. The result of a seed
 * depends neither on other seeds nor on the number of threads.
 *
 * @throws {FlotillaError} `FLOTILLA_SIM_INVALID`: a file cannot be imported or exports no
 *   simulation, a simulation cannot start, or none can run on the chosen `engine`. The whole batch ends.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an option is unknown.
 * @example
 * const { findings } = await runBatch({
 *   files: [import.meta.resolve('./shop.sim.ts')],
 *   seeds: [1, 2, 3],
 *   options: { replacements: new Map([[url, source]]) },
 *   findingsMax: 1,
 * });
 */
export function runBatch(options: BatchOptions): Promise<BatchResult> {
	rejectUnknownOptions('runBatch', options, {
		files: true,
		simulations: true,
		seeds: true,
		regressions: true,
		regressionsOfApp: true,
		steer: true,
		oracles: true,
		options: true,
		saved: true,
		jobs: true,
		shrinkAttemptsMax: true,
		findingsMax: true,
		signal: true,
		hangAfterMs: true,
		on: true,
	});
	return new Batch(options).run();
}
