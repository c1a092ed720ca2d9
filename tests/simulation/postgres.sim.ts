// Simulations of the platform's features, with the SQL that these have for PostgreSQL.
import { type AppUrl, type Simulation, simulation } from '@flotilla/simulator';
import { limits } from './lanes.sim.ts';
import { deployed } from './scores.sim.ts';
import { trips } from './trips.sim.ts';
import { wallets } from './wallets.sim.ts';

const declared = (name: string): string => import.meta.resolve(`./postgres/${name}.ts`);

function onPostgres({ name, options, scenario }: Simulation, app: AppUrl): Simulation {
	return simulation(`on PostgreSQL, ${name}`, app, options, scenario);
}

export const twoPhaseCommit: Simulation = onPostgres(wallets, declared('wallets'));
export const sagas: Simulation = onPostgres(trips, declared('trips'));
export const jobs: Simulation = onPostgres(limits, declared('lanes'));
export const projections: Simulation = onPostgres(deployed, {
	old: declared('scores'),
	new: declared('scores-next'),
});
