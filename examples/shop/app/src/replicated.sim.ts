import { type Simulation, simulation } from '@flotilla/simulator';
import { fleet } from './shop.sim.ts';

/** The same shop, customers and rules, without a database server. */
export const threeMembers: Simulation = simulation(
	'the shop on three members',
	fleet.app,
	{ replicated: true },
	fleet.scenario,
);

export const fiveMembers: Simulation = simulation(
	'the shop on five members of Paxos',
	fleet.app,
	{ replicated: 'paxos', instances: 5 },
	fleet.scenario,
);
