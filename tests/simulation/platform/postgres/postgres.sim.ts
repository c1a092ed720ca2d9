// Simulations of the platform's features, with the SQL that these have for PostgreSQL.
import { type AppUrl, type Simulation, simulation } from '@flotilla/simulator';
import { limits } from '../lanes/lanes.sim.ts';
import { deployed } from '../scores/scores.sim.ts';
import { trips } from '../trips/trips.sim.ts';
import { wallets } from '../wallets/wallets.sim.ts';

function onPostgres({ name, options, scenario }: Simulation, app: AppUrl): Simulation {
	return simulation(`on PostgreSQL, ${name}`, app, options, scenario);
}

export const twoPhaseCommit: Simulation = onPostgres(wallets, import.meta.resolve('./wallets.ts'));
export const sagas: Simulation = onPostgres(trips, import.meta.resolve('./trips.ts'));
export const jobs: Simulation = onPostgres(limits, import.meta.resolve('./lanes.ts'));
export const projections: Simulation = onPostgres(deployed, {
	old: import.meta.resolve('./scores.ts'),
	new: import.meta.resolve('./scores-next.ts'),
});
