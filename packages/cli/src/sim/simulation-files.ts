import { readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { sourceOf } from '@flotilla/loader';
import { shownPath, UsageError } from '@flotilla/server/cli';
import { generatedName, type Regression, readRegression } from '@flotilla/simulator';

export const SIMULATION: RegExp = /\.sim\.(ts|mts|js|mjs)$/;
const SKIPPED = new Set(['node_modules', 'dist']);

/** The simulations that a path names. */
export interface FoundSimulations {
	/** `file:` URLs. */
	readonly files: readonly string[];
	/** Whether the file may be the module of an app, which gets a generated workload. */
	readonly isApp?: boolean;
	/** The URL of that module, if the path names only a directory. */
	readonly impliedApp?: string;
	/** The URL of an app beside the simulations. It may have findings from before they were written. */
	readonly app?: string;
	/** The saved finding to replay, if the path names one. */
	readonly regression?: Regression;
}

/**
 * Finds the simulations to run: all `*.sim.ts` below a directory, one file, or that of a saved
 * finding. A directory without any stands for its app.
 *
 * @param app The path of the module with the app of that directory.
 * @throws {UsageError} The path names no simulation.
 */
export function findSimulations(path: string, app?: string): FoundSimulations {
	const whole = resolve(path);
	if (isDirectory(whole, path)) {
		const files = [...filesBelow(whole)].filter(isSimulation);
		if (files.length > 0)
			return { files: files.map(urlOf), ...(app?.startsWith(whole + sep) && { app: urlOf(app) }) };
		if (app !== undefined) return { files: [urlOf(app)], isApp: true, impliedApp: urlOf(app) };
		throw new UsageError(
			`There is no *.sim.ts below ${path}, and no module with an app. Name the module that exports your app by default, or write a simulation.\n\n${EXAMPLE}`,
		);
	}
	if (/\.json$/i.test(whole)) return simulationsOfRegression(whole);
	return { files: [urlOf(whole)], ...(!SIMULATION.test(whole) && { isApp: true }) };
}

/** A first simulation, shown if none is found. */
export const EXAMPLE = `A simulation is an export of a file such as orders.sim.ts:

  import { simulation } from '@flotilla/simulator';

  export default simulation('orders', import.meta.resolve('./app.ts'), {}, async (world) => {
    world.always('no total is negative', 'orders', 'select * from orders where total < 0');
    await world.runWorkload();
  });`;

function isDirectory(whole: string, path: string): boolean {
	try {
		return statSync(whole).isDirectory();
	} catch {
		throw new UsageError(`There is no file or directory ${path}.`);
	}
}

/** Lists the files of a project, without those of packages, builds and hidden directories. */
export function* filesBelow(directory: string): Generator<string> {
	const entries = readdirSync(directory, { withFileTypes: true });
	for (const entry of entries.sort((left, right) => (left.name < right.name ? -1 : 1))) {
		if (entry.name.startsWith('.') || SKIPPED.has(entry.name)) continue;
		const path = join(directory, entry.name);
		if (entry.isDirectory()) yield* filesBelow(path);
		else yield path;
	}
}

/** Finds the simulation of a saved finding, one directory above its `regressions/`. */
function simulationsOfRegression(path: string): FoundSimulations {
	let regression: Regression;
	try {
		regression = readRegression(path);
	} catch (error) {
		throw new UsageError((error as Error).message);
	}
	const directory = dirname(dirname(path));
	if (regression.simulation === generatedName) {
		return {
			files: [urlOf(join(directory, regression.module ?? 'app.ts'))],
			regression,
			isApp: true,
		};
	}
	if (regression.module !== undefined)
		return { files: [urlOf(join(directory, regression.module))], regression };
	const files = readdirSync(directory)
		.map((name) => join(directory, name))
		.filter(isSimulation)
		.map(urlOf);
	if (files.length > 0) return { files, regression };
	throw new UsageError(
		`${basename(path)} belongs to a simulation in ${shownPath(directory)}, where there is no *.sim.ts.`,
	);
}

/** The compiled copy of a simulation would run it a second time. */
function isSimulation(path: string): boolean {
	return SIMULATION.test(path) && sourceOf(path) === path;
}

function urlOf(path: string): string {
	return pathToFileURL(path).href;
}
