import { basename, relative } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { findFile } from '@flotilla/loader';
import { rejectUnknownOptions } from 'flotilla/internal';
import { seedsFrom } from '../findings/sim-test.ts';
import {
	NO_TIMEOUT,
	printableLines,
	printWarning,
	runningVitest,
	type Vitest,
} from '../findings/test-runner.ts';
import { findingText } from '../findings/text.ts';
import { runBatch } from './batch.ts';
import { type Orphan, orphansBeside } from './orphans.ts';
import { progressLines } from './progress-lines.ts';
import type { BatchFinding, BatchOptions, BatchResult } from './results.ts';

/** The seeds and the concurrency for testing the simulations of a file. */
export interface SimTestsOptions {
	/** The number of seeds for each simulation, from 1 on, or a list of seeds. Default: 10. */
	readonly seeds?: number | readonly number[];
	/**
	 * The number of concurrent runs, each in a worker thread; one for each core, at most 8, when
	 * absent.
	 */
	readonly jobs?: number;
	/** The duration of the faults in virtual milliseconds. Default: each simulation's own. */
	readonly forMs?: number;
	/** The database engine of services with portable SQL. Default: each simulation's own. */
	readonly engine?: 'sqlite' | 'postgres';
	/** Whether a warning fails the test, also one in a scenario of your own. By default it is printed to standard error. */
	readonly strict?: boolean;
}

interface Registration {
	readonly title: string;
	/** The file with the simulations. */
	readonly path: string;
	readonly batch: BatchOptions;
	readonly strict: boolean;
}

/** The maximum number of runs for shrinking, so that a failing test still ends. */
const SHRINK_ATTEMPTS = 60;

/** The name of the test that exists only if a saved finding has lost its simulation. */
const ORPHANS = 'saved findings have a simulation';

/**
 * Registers a test (node:test or Vitest) for each simulation that a file exports. The test replays the
 * findings saved in `regressions/` beside the file, then runs some seeds. It fails on any finding,
 * and prints it shrunk, with the command to replay it. From 20 seeds on, it also fails if a
 * `sometimes` never happened. A saved finding that has lost its simulation is a warning.
 *
 * @param file The URL of the file, such as `import.meta.resolve('./shop.sim.ts')`.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an option is unknown.
 * @example
 * simTests(import.meta.resolve('./shop.sim.ts'), { seeds: 20 });
 */
export function simTests(file: string, options: SimTestsOptions = {}): void {
	rejectUnknownOptions('simTests', options, {
		seeds: true,
		jobs: true,
		forMs: true,
		engine: true,
		strict: true,
	});
	const { seeds = 10, jobs, forMs, engine, strict = false } = options;
	// A project may write `.js` or no extension. The commands that a failure prints need the real file.
	const path = findFile([fileURLToPath(file)]) ?? fileURLToPath(file);
	const title = basename(path);
	const batch: BatchOptions = {
		files: [pathToFileURL(path).href],
		seeds: seedsFrom(seeds),
		regressions: true,
		oracles: true,
		on: progressLines(title),
		shrinkAttemptsMax: SHRINK_ATTEMPTS,
		...(jobs !== undefined && { jobs }),
		options: {
			...(forMs !== undefined && { forMs }),
			...(engine !== undefined && { engine }),
			...(strict && { warnings: true }),
		},
	};
	const vitest = runningVitest();
	if (vitest === undefined) registerInNode({ title, path, batch, strict });
	else registerInVitest({ title, path, batch, strict }, vitest);
}

function registerInNode(registration: Registration): void {
	const { title, path, batch } = registration;
	test(title, async (context) => {
		const result = await runBatch(batch);
		for (const { name } of result.simulations) {
			await context.test(name, (own) => {
				for (const remark of checkResult(result, name, registration)) own.diagnostic(remark);
			});
		}
		const orphans = await orphansBeside(path, result.simulations);
		if (orphans.length > 0) await context.test(ORPHANS, () => reportOrphans(orphans, registration));
	});
}

/** Vitest needs the names of all tests before it runs one. */
function registerInVitest(registration: Registration, vitest: Vitest): void {
	const { title, path, batch } = registration;
	vitest.describe(title, async () => {
		const { simulations } = await runBatch({ ...batch, seeds: [], regressions: false });
		for (const { name } of simulations) {
			const body: Parameters<Vitest['test']>[1] = async ({ annotate }) => {
				const result = await runBatch({ ...batch, simulations: [name] });
				for (const remark of checkResult(result, name, registration)) await annotate(remark);
			};
			vitest.test(name, body, NO_TIMEOUT);
		}
		const orphans = await orphansBeside(path, simulations);
		if (orphans.length > 0)
			vitest.test(ORPHANS, async () => reportOrphans(orphans, registration), NO_TIMEOUT);
	});
}

/** Throws the problems of a simulation, and otherwise returns remarks. */
function checkResult(
	result: BatchResult,
	name: string,
	{ batch, strict }: Registration,
): readonly string[] {
	report(problemsOf(result, name, batch), textsOf(result.warnings, name, batch), strict);
	return neverIn(result, name).map((never) => printableLines(`never happened: ${never}`));
}

function reportOrphans(orphans: readonly Orphan[], { strict }: Registration): void {
	const texts = orphans.map(({ text }) => text);
	report([], texts, strict && orphans.some(({ isCertain }) => isCertain));
}

/** Throws the problems and prints the warnings. With `strict`, it throws both. */
function report(problems: readonly string[], warnings: readonly string[], strict: boolean): void {
	if (!strict) for (const warning of warnings) printWarning(warning);
	const failures = strict ? [...problems, ...warnings] : problems;
	if (failures.length > 0) throw new Error(printableLines(failures.join('\n\n')));
}

function problemsOf(result: BatchResult, name: string, batch: BatchOptions): readonly string[] {
	const problems = textsOf(result.findings, name, batch);
	const never = result.neverCounts ? neverIn(result, name) : [];
	if (never.length > 0) {
		problems.push(`These never happened, so they were not tested: ${never.join('; ')}.`);
	}
	return problems;
}

function textsOf(findings: readonly BatchFinding[], name: string, batch: BatchOptions): string[] {
	return findings
		.filter(({ simulation }) => simulation.name === name)
		.map((finding) => problemOf(finding, batch));
}

function neverIn({ never }: BatchResult, simulation: string): readonly string[] {
	return never.filter((one) => one.simulation.name === simulation).map(({ name }) => name);
}

function problemOf(finding: BatchFinding, { options = {} }: BatchOptions): string {
	const { simulation, seed, failure, investigated, regression, remark } = finding;
	const what =
		investigated === undefined
			? `${failure.kind}: ${failure.name}\n  ${failure.message}\n  seed ${seed}`
			: findingText(simulation.name, investigated);
	const path = relative(process.cwd(), regression ?? fileURLToPath(simulation.file));
	const flags = [
		options.forMs === undefined ? '' : ` --for ${options.forMs}ms`,
		options.engine === undefined ? '' : ` --engine ${options.engine}`,
		failure.kind === 'warning' ? ' --strict' : '',
	].join('');
	return [
		what,
		...(remark === undefined ? [] : ['', `  ${remark}`]),
		'',
		regression === undefined
			? `  Save and draw it:  npx flotilla sim ${path} --seed ${seed} --simulation '${simulation.name}'${flags}`
			: `  ${finding.hasComeBack ? 'An earlier finding has come back' : 'Replay'}:  npx flotilla sim ${path} --trace`,
	].join('\n');
}
