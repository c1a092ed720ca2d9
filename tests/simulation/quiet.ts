import type { SimulateOptions } from '@flotilla/simulator';

/** The options of a run that shows one warning or story. `--full` repeats these tests on PostgreSQL, whose values and errors differ. */
export const quiet: SimulateOptions = {
	seed: 1,
	faults: 'none',
	instances: 1,
	engine: process.env.FLOTILLA_FULL ? 'postgres' : 'sqlite',
};
