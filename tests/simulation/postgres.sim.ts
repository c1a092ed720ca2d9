// Simulations of the platform's features, with the SQL that these have for PostgreSQL.
import { type AppUrl, type Simulation, simulation } from '@flotilla/simulator';
import { limits } from './lanes.sim.ts';
import { deployed } from './scores.sim.ts';
import { trips } from './trips.sim.ts';
import { wallets } from './wallets.sim.ts';

function onPostgres({ name, options, scenario }: Simulation, app: AppUrl): Simulation {
	return simulation(`on PostgreSQL, ${name}`, app, options, scenario);
}

export const twoPhaseCommit: Simulation = onPostgres(
	wallets,
	import.meta.resolve('./postgres/wallets.ts'),
);
export const sagas: Simulation = onPostgres(trips, import.meta.resolve('./postgres/trips.ts'));
export const jobs: Simulation = onPostgres(limits, import.meta.resolve('./postgres/lanes.ts'));
export const projections: Simulation = onPostgres(deployed, {
	old: import.meta.resolve('./postgres/scores.ts'),
	new: import.meta.resolve('./postgres/scores-next.ts'),
});
