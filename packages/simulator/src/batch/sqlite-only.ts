import { argumentsOf, type SeedOptions } from '../findings/seeds.ts';
import { inspectVersions } from '../simulation/inspect.ts';
import { hasOnlySqlite } from '../simulation/postgres-servers.ts';
import type { Simulation } from '../simulation/simulation.ts';

/** Says why a simulation cannot run with the engine `postgres`; `undefined` if it can. */
export async function whySqliteOnly(
	simulation: Simulation,
	seedOptions: SeedOptions,
): Promise<string | undefined> {
	const [app, options] = argumentsOf(simulation, seedOptions);
	if (options.replicated) return "its 'replicated' databases are SQLite";
	const { versions } = await inspectVersions(app, options);
	return hasOnlySqlite(versions)
		? "all its services with a database declare the dialect 'sqlite'"
		: undefined;
}
