import type { Scenario } from '../scenario/scenario.ts';
import type { AppUrl, SimulateOptions } from './options.ts';

/** The options of a simulation. The seed and the details of the report belong to a run. */
export type SimulationOptions = Omit<
	SimulateOptions,
	'seed' | 'only' | 'calls' | 'oracles' | 'focus' | 'entries' | 'replacements' | 'drain'
>;

/** A named scenario with its app: what a file `*.sim.ts` exports and `flotilla sim` runs. */
export interface Simulation {
	readonly [brand]: true;
	readonly name: string;
	readonly app: AppUrl;
	readonly options: SimulationOptions;
	readonly scenario: Scenario;
}

/** A registered symbol instead of a class, because a process may have two copies of this module. */
const brand: unique symbol = Symbol.for('flotilla.simulation');

/**
 * Names a scenario, so that `flotilla sim` and `simTest` can run it. Export it from a file `*.sim.ts`.
 *
 * @param app See `simulate`.
 * @throws {TypeError} The scenario is not a function.
 * @example
 * export default simulation('greetings', import.meta.resolve('./app.ts'), { instances: 3 }, async (world) => {
 *   await world.client(Greeter).greet({ name: 'Ada' });
 * });
 */
export function simulation(
	name: string,
	app: AppUrl,
	options: SimulationOptions,
	scenario: Scenario,
): Simulation {
	if (typeof scenario !== 'function')
		throw new TypeError(
			`The simulation '${name}' has no scenario. Write simulation(name, app, options, scenario), with {} for no options.`,
		);
	return Object.freeze({ [brand]: true, name, app, options, scenario } as const);
}

/** Whether a value is a simulation, even one of another copy of this module. */
export function isSimulation(value: unknown): value is Simulation {
	return (value as Partial<Simulation> | null | undefined)?.[brand] === true;
}

/** The name of the simulation that a batch runs for a module that exports an app instead of simulations. */
export const generatedName = 'generated workload';
