// The main function of a worker thread: imports files with simulations and runs the requested
// seeds.
import { syncBuiltinESMExports } from 'node:module';
import { getHeapStatistics } from 'node:v8';
import { parentPort } from 'node:worker_threads';
import { explainLoadFailure, importEntry, installLoader } from '@flotilla/loader';
import { runSeed } from '../findings/seeds.ts';
import '../globals/early.ts';
import { patchExit, withoutExit } from '../globals/exit.ts';
import { Patches } from '../globals/patch.ts';
import { withUnreferencedPort } from '../modules/parent-port.ts';
import {
	generatedName,
	isSimulation,
	type Simulation,
	simulation,
} from '../simulation/simulation.ts';
import type { Outcome, Request } from './messages.ts';

installLoader();
// The other patches come with the first run, after the file has been imported.
patchExit(new Patches());
syncBuiltinESMExports();
parentPort?.on('message', (request: Request) => void reply(request));

async function reply(request: Request): Promise<void> {
	const result = await responseTo(request);
	parentPort?.postMessage({ ...result, heapBytes: getHeapStatistics().used_heap_size });
}

/**
 * Handles a request. Rejects only for errors of the file or the caller: a failure in a run is part
 * of its report.
 */
async function responseTo(request: Request): Promise<Outcome> {
	try {
		const simulations = await simulationsOf(request.file);
		if (request.kind === 'list') {
			return { kind: 'listed', names: simulations.map(({ name }) => name) };
		}
		const chosen = simulations.find(({ name }) => name === request.name);
		if (chosen === undefined) throw new TypeError(`it exports no '${request.name}'`);
		if (request.kind === 'check engine') {
			// On demand, because it loads the runtime, which listing does not need.
			const { whySqliteOnly } = await import('./sqlite-only.ts');
			return { kind: 'checked', reason: await whySqliteOnly(chosen, request.options) };
		}
		return {
			kind: 'ran',
			report: await runSeed(chosen, request.options),
		};
	} catch (error) {
		return { kind: 'rejected', message: explanationOf(error) };
	}
}

async function simulationsOf(file: string): Promise<readonly Simulation[]> {
	const module = await withUnreferencedPort(withoutExit(() => importEntry(file))).catch((cause) => {
		throw new TypeError(explainLoadFailure(cause), { cause });
	});
	// A module may export simulations in arrays, and one under two names.
	const simulations = [...new Set(Object.values(module).flat().filter(isSimulation))];
	const exported = module.default as { readonly '~flotilla'?: unknown } | undefined;
	if (simulations.length > 0 || exported?.['~flotilla'] !== 'app') return simulations;
	return [
		simulation(generatedName, file, { rerunTransactions: 0.25 }, (world) => world.runWorkload()),
	];
}

/** Describes an error. A `TypeError` explains itself; any other error needs its stack. */
function explanationOf(error: unknown): string {
	if (!(error instanceof Object) || !('message' in error)) return String(error);
	const { name, message, stack } = error as Error;
	return name === 'TypeError' || stack === undefined ? message : stack;
}
