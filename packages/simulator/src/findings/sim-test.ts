import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { rejectUnknownOptions } from 'flotilla/internal';
import type { Scenario } from '../scenario/scenario.ts';
import type { AppUrl } from '../simulation/options.ts';
import type { Report } from '../simulation/report.ts';
import { type Simulation, type SimulationOptions, simulation } from '../simulation/simulation.ts';
import { cutShortText, type Replayed, replayRegression } from './interleavings.ts';
import type { Finding } from './investigate.ts';
import { readRegressions, type SavedRegression } from './regression.ts';
import { investigateSeed, neverHappened, runSeed } from './seeds.ts';
import { NO_TIMEOUT, printableLines, printWarning, runningVitest } from './test-runner.ts';
import { findingText } from './text.ts';

/** The runs of a test. */
export interface SimTestRuns {
	/** The number of seeds, from 1 on, or a list of seeds. Default: 10. */
	readonly seeds?: number | readonly number[];
	/**
	 * `import.meta.resolve('./regressions/')`: the directory with saved findings, which are replayed
	 * first. Default: none.
	 */
	readonly regressions?: string;
	/** Whether a warning fails the test, also one in a scenario of your own. By default it is printed to standard error. */
	readonly strict?: boolean;
}

/** The options of a simulation and the runs of its test. */
export interface SimTestOptions extends SimulationOptions, SimTestRuns {}

/**
 * Registers a test (node:test or Vitest) that runs a scenario with some seeds. It fails at the first finding,
 * and prints it shrunk, with the command to replay it. It also fails if a `sometimes` of the
 * scenario never happened. For all simulations of a file, use `simTests`.
 *
 * @example
 * simTest('greetings', import.meta.resolve('./app.ts'), { instances: 3, seeds: 20 }, async (world) => {
 *   await world.client(Greeter).greet({ name: 'Ada' });
 * });
 * @example
 * simTest(greetings, { seeds: 20 }); // with an existing `simulation`
 */
export function simTest(
	name: string,
	app: AppUrl,
	options: SimTestOptions,
	scenario: Scenario,
): void;
export function simTest(simulation: Simulation, runs?: SimTestRuns): void;
export function simTest(
	first: string | Simulation,
	second: AppUrl | SimTestRuns = {},
	options: SimTestOptions = {},
	scenario?: Scenario,
): void {
	if (typeof first !== 'string') {
		register(first, second as SimTestRuns);
		return;
	}
	const { seeds, regressions, strict = false, ...own } = options;
	const runs = {
		...(seeds !== undefined && { seeds }),
		...(regressions && { regressions }),
		strict,
	};
	register(simulation(first, second as AppUrl, own, scenario as Scenario), runs);
}

function register(subject: Simulation, runs: SimTestRuns): void {
	rejectUnknownOptions('simTest', runs, { seeds: true, regressions: true, strict: true });
	const { seeds = 10, regressions, strict = false } = runs;
	const numbers = seedsFrom(seeds);
	const body = async (): Promise<void> => {
		const printed = new Set<string>();
		const common = strict ? { warnings: true } : {};
		const check = async ({
			options,
			report,
		}: Pick<Replayed, 'options' | 'report'>): Promise<Report> => {
			if (!strict) printNewWarnings(subject, report, printed);
			const [failure] = [...report.failures, ...(strict ? report.warnings : [])];
			if (failure === undefined) return report;
			const finding = await investigateSeed(subject, options, report, { failure, attemptsMax: 60 });
			const text = `${findingText(subject.name, finding)}\n\n${replayHint(subject, finding)}`;
			throw new Error(printableLines(text));
		};
		for (const regression of earlier(regressions, subject.name)) {
			if (regression.snapshotTakenAt !== undefined && subject.options.from === undefined) continue;
			const replayed = await replayRegression(subject, regression, common);
			await check(replayed);
			const remark = cutShortText(regression.path, replayed.interleavings);
			if (remark !== undefined) printWarning(remark);
		}
		const reports = [];
		for (const seed of numbers) {
			const options = { ...common, seed };
			reports.push(await check({ options, report: await runSeed(subject, options) }));
		}
		const never = neverHappened(reports);
		if (never.length === 0) return;
		const text = `Over ${reports.length} seeds these never happened, so they were not tested: ${never.join('; ')}.`;
		throw new Error(printableLines(text));
	};
	const vitest = runningVitest();
	if (vitest === undefined) test(subject.name, body);
	else vitest.test(subject.name, body, NO_TIMEOUT);
}

/** @param seeds The number of seeds, from 1 on, or a list of seeds. */
export function seedsFrom(seeds: number | readonly number[]): readonly number[] {
	const list =
		typeof seeds === 'number' ? Array.from({ length: seeds }, (_, index) => index + 1) : seeds;
	if (list.length > 0) return list;
	throw new TypeError("'seeds' is empty: a test without a run shows nothing.");
}

function earlier(directoryUrl: string | undefined, name: string): readonly SavedRegression[] {
	return directoryUrl === undefined ? [] : readRegressions(fileURLToPath(directoryUrl), name);
}

/** @param printed The names of the earlier ones. */
function printNewWarnings(subject: Simulation, report: Report, printed: Set<string>): void {
	for (const { name, message } of report.warnings) {
		if (printed.has(name)) continue;
		printed.add(name);
		const text = `${subject.name}: warning: ${name}\n${message}\nseed ${report.seed}`;
		printWarning(text.replaceAll('\n', '\n  '));
	}
}

function replayHint(
	{ name }: Simulation,
	{ seed, only, calls, counterexample, failure }: Finding,
): string {
	const oracles =
		counterexample === undefined ? '' : ` oracles: ${JSON.stringify(counterexample)},`;
	const script = calls === undefined ? '' : ` calls: ${JSON.stringify(calls)},`;
	const faults = only === undefined ? '' : ` only: ${JSON.stringify(only)},`;
	const warnings = failure.kind === 'warning' ? ' warnings: true,' : '';
	const options = `{ seed: ${seed},${faults}${script}${oracles}${warnings} entries: 1000 }`;
	return `  Replay '${name}': simulate(app, ${options}, scenario)`;
}
