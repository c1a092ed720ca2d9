import { runInThisContext } from 'node:vm';
import { uninterrupted } from '../drive/interruption.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { type AppUrl, checkOptions, type SimulateOptions } from './options.ts';
import type { Report } from './report.ts';

/**
 * Runs the unchanged services of an app in a simulated world whose network, machines, disks and
 * clocks fail. The seed determines everything.
 *
 * @param app `import.meta.resolve('./app.ts')`, a module whose default export is the app; or two
 * versions: the fleet starts with the old one, and its processes change to the new one during the
 * run.
 * @param scenario Calls the services and asserts properties.
 * @returns The report. A failure is an entry in `failures`, not an exception.
 * @throws {TypeError} An option is invalid, or the module has no app.
 * @example
 * const report = await simulate(import.meta.resolve('./app.ts'), { seed: 42 }, async (world) => {
 *   const greeter = world.client(Greeter);
 *   const { text } = await greeter.greet({ name: 'Ada' });
 *   world.sometimes('somebody was greeted', text !== '');
 * });
 */
export async function simulate(
	app: AppUrl,
	options: SimulateOptions,
	scenario: Scenario,
): Promise<Report> {
	checkOptions(options);
	requireMainContext();
	// Runs one simulation at a time, because they use the globals of the thread.
	const report = turn.then(async () => {
		// On demand, because the thread that leads a batch imports this package and simulates nothing.
		const { runOnce } = await import('./run.ts');
		return await uninterrupted((patience) => runOnce(app, { ...options, patience }, scenario));
	});
	turn = report.then(
		() => {},
		() => {},
	);
	return await report;
}

let turn: Promise<void> = Promise.resolve();

/** Node loads the app into the main context, whose globals a simulator in another context cannot patch. */
function requireMainContext(): void {
	if (runInThisContext('globalThis') === globalThis) return;
	throw new TypeError(
		"A simulation cannot run in a context of node:vm, as in Vitest's pools 'vmThreads' and 'vmForks', because it cannot replace the globals of the app from there. " +
			"Use the default pool 'forks', or simTests, which starts its own threads.",
	);
}
