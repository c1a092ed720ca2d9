import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { dirname } from 'node:path/posix';
import { fileURLToPath } from 'node:url';
import { FlotillaError } from 'flotilla';
import { type Comparisons, searchAnomalies, sumOf } from '../findings/anomalies.ts';
import { cutShortText, searchInterleavings } from '../findings/interleavings.ts';
import { investigate, unshrunk } from '../findings/investigate.ts';
import {
	isSavedFailure,
	readRegressions,
	replayOptionsOf,
	type SavedRegression,
} from '../findings/regression.ts';
import { type SeedOptions, withSelectionOf } from '../findings/seeds.ts';
import type { Failure } from '../kernel/assertions.ts';
import { limits } from '../limits.ts';
import type { Report } from '../simulation/report.ts';
import { generatedName } from '../simulation/simulation.ts';
import { Findings, type OpenFinding } from './findings.ts';
import type {
	BatchFinding,
	BatchOptions,
	BatchResult,
	SeedRun,
	SimulationName,
} from './results.ts';
import type { Lost } from './seed-worker.ts';
import { Tally } from './tally.ts';
import { WorkerPool } from './worker-pool.ts';

/** A planned run. */
interface Task {
	readonly simulation: SimulationName;
	readonly options: SeedOptions;
	/** The saved finding that it replays. */
	readonly regression?: SavedRegression;
	/** Whether the oracles search after it. */
	readonly isSearched?: boolean;
}

/** A run with fewer faults or another seed, which has failed. */
interface FailedRerun {
	readonly report: Report;
	readonly options: SeedOptions;
}

/** See `runBatch`. */
export class Batch {
	readonly #options: BatchOptions;
	readonly #pool: WorkerPool;
	readonly #findings = new Findings();
	readonly #warnings = new Findings();
	readonly #tally = new Tally();
	readonly #simulations: SimulationName[] = [];
	/** Those that get no seeds, because they cannot run on the engine. Their saved findings have their own. */
	readonly #skipped = new Set<SimulationName>();
	/** The second run of a seed, by its first. It has the stories of all its findings, also of those that wait when the batch stops. */
	readonly #secondRuns = new WeakMap<Report, Report>();
	readonly #comparisons = new Map<SimulationName, Comparisons>();
	#error: unknown;

	constructor(options: BatchOptions) {
		const { jobs = Math.min(availableParallelism(), limits.jobsUnlessSaid) } = options;
		if (!Number.isInteger(jobs) || jobs < 1 || jobs > limits.jobs) {
			throw new TypeError(`'jobs' is ${jobs}, not a whole number from 1 to ${limits.jobs}.`);
		}
		const { hangAfterMs = limits.hangAfterMs, on } = options;
		this.#options = options;
		this.#pool = new WorkerPool(jobs, {
			hangAfterMs,
			output: (text) => on?.output?.(text),
		});
		this.#jobs = jobs;
	}

	readonly #jobs: number;

	async run(): Promise<BatchResult> {
		const startedMs = performance.now();
		const { signal } = this.#options;
		const stop = (): void => void this.#pool.close();
		if (signal?.aborted) stop();
		signal?.addEventListener('abort', stop, { once: true });
		let replays: readonly Task[];
		try {
			await this.#list();
			if (this.#options.options?.engine === 'postgres') await this.#skipSqliteOnly();
			replays = this.#regressions();
			await this.#runAll(replays);
		} finally {
			signal?.removeEventListener('abort', stop);
			await this.#pool.close();
		}
		if (this.#error !== undefined) throw this.#error;
		return {
			simulations: this.#simulations,
			regressions: replays.flatMap(({ regression }) => regression?.path ?? []),
			...this.#tally.sums,
			findings: this.#findings.inOrderOf(this.#simulations),
			never: this.#seeded.flatMap((simulation) => this.#tally.neverIn(simulation)),
			warnings: this.#warnings.inOrderOf(this.#simulations).filter((one) => !this.#isProven(one)),
			coverage: this.#tally.coverage,
			comparisons: this.#simulations.flatMap((simulation) => {
				const sums = this.#comparisons.get(simulation);
				return sums ? { simulation, ...sums } : [];
			}),
			rolled: this.#simulations.filter((simulation) => this.#tally.hasRolled(simulation)),
			neverCounts: this.#options.seeds.length >= limits.seedsThatShowAll,
			realMs: performance.now() - startedMs,
			isStopped: signal?.aborted ?? false,
		};
	}

	/** Lists the simulations of the files. */
	async #list(): Promise<void> {
		const { files, simulations: wanted } = this.#options;
		const results = await Promise.all(files.map((file) => this.#pool.ask({ kind: 'list', file })));
		for (const [index, result] of results.entries()) {
			const file = files[index] as string;
			if (result.kind === 'listed') this.#add(file, result.names);
			else if (result.kind === 'rejected') throw invalid(file, result.message);
			else if (result.kind === 'lost' && result.how !== 'closed') {
				const hint =
					result.how === 'hung' ? '. Look for a top-level `await` or a loop that never ends' : '';
				throw invalid(file, `while importing it, ${result.message}${hint}`);
			}
		}
		if (wanted === undefined || this.#isStopped) return;
		const known = this.#simulations.map(({ name }) => name);
		const missing = wanted.find((name) => !known.includes(name));
		if (missing !== undefined) {
			const message = `There is no simulation '${missing}'. There are: ${known.join(', ')}.`;
			throw new FlotillaError('FLOTILLA_SIM_INVALID', message);
		}
		const chosen = this.#simulations.filter(({ name }) => wanted.includes(name));
		this.#simulations.splice(0, this.#simulations.length, ...chosen);
	}

	#add(file: string, names: readonly string[]): void {
		if (names.length === 0)
			throw invalid(file, 'it exports no simulation, and no app by default. Export one');
		const twice = names.find((name, index) => names.indexOf(name) !== index);
		if (twice !== undefined)
			throw invalid(file, `it exports two simulations named '${twice}'. Rename one`);
		// A saved finding knows its simulation by the directory and the name. That of a generated workload also has the file.
		const other = this.#simulations.find(
			(one) =>
				one.file !== file &&
				dirname(one.file) === dirname(file) &&
				one.name !== generatedName &&
				names.includes(one.name),
		);
		if (other !== undefined) {
			const problem = `${fileURLToPath(other.file)} also exports a simulation named '${other.name}'`;
			throw invalid(file, `${problem}, so they would replay each other's findings. Rename one`);
		}
		this.#simulations.push(...names.map((name) => ({ file, name })));
	}

	get #seeded(): readonly SimulationName[] {
		return this.#simulations.filter((simulation) => !this.#skipped.has(simulation));
	}

	/** Skips the simulations that cannot run on PostgreSQL. One that cannot be checked stays, and its run says why. */
	async #skipSqliteOnly(): Promise<void> {
		const { options = {}, seeds, regressions = false, on } = this.#options;
		const [seed = 1] = seeds;
		const all = this.#simulations.splice(0);
		const results = await Promise.all(
			all.map((one) =>
				this.#pool.ask({ kind: 'check engine', ...one, options: { ...options, seed } }),
			),
		);
		// A batch without seeds only lists the simulations, for later ones that may replay them.
		const mayReplay = regressions || seeds.length === 0;
		for (const [index, simulation] of all.entries()) {
			const result = results[index];
			const reason = result?.kind === 'checked' ? result.reason : undefined;
			if (reason === undefined || (mayReplay && replaysOf(simulation, options).length > 0))
				this.#simulations.push(simulation);
			if (reason === undefined) continue;
			this.#skipped.add(simulation);
			on?.skipped?.(`Skipped '${simulation.name}', which cannot run on PostgreSQL: ${reason}.`);
		}
		if (this.#simulations.length > 0 || all.length === 0) return;
		throw new FlotillaError(
			'FLOTILLA_SIM_INVALID',
			"No simulation can run on PostgreSQL, so nothing ran. Leave out the engine 'postgres'.",
		);
	}

	#regressions(): readonly Task[] {
		const { regressions = false, regressionsOfApp: app, options = {} } = this.#options;
		if (!regressions) return [];
		const tasks = this.#simulations.flatMap((simulation) => replaysOf(simulation, options));
		if (app === undefined) return tasks;
		const { file, settings } = app;
		return [
			...tasks,
			...replaysOf({ file, name: generatedName }, { ...options, ...(settings && { settings }) }),
		];
	}

	/** The seeds of one round. Its goals depend only on the earlier rounds, never on the order of the threads. */
	*#tasks(seeds: readonly number[], earlierSeeds: number): Generator<Task> {
		const { options, saved, oracles = false } = this.#options;
		const goals = this.#seeded.map((one) => (earlierSeeds > 0 ? this.#tally.goalsOf(one) : []));
		for (const [place, simulation] of this.#seeded.entries()) {
			const own = goals[place] ?? [];
			for (const [index, seed] of seeds.entries()) {
				const turn = (earlierSeeds - limits.seedsBeforeSteering + index) / 2;
				const focus = index % 2 === 0 ? own[turn % own.length] : undefined;
				yield {
					simulation,
					options: { ...(focus !== undefined && { focus }), ...options, seed },
					...(saved && { regression: saved }),
					isSearched:
						oracles &&
						options?.from === undefined &&
						(earlierSeeds + index) % limits.seedsOfSearch === 0,
				};
			}
		}
	}

	async #runAll(regressions: readonly Task[]): Promise<void> {
		const { seeds, steer = false, on } = this.#options;
		on?.planned?.(this.#seeded, regressions.length + this.#seeded.length * seeds.length);
		// A seed that overtook a replay would take its finding, and save it as a new one.
		await this.#runRound(regressions.values());
		let end = steer ? limits.seedsBeforeSteering : seeds.length;
		await this.#runRound(this.#tasks(seeds.slice(0, end), 0));
		for (; end < seeds.length; end *= 2)
			await this.#runRound(this.#tasks(seeds.slice(end, 2 * end), end));
	}

	/** Starts as many loops as jobs. Each begins a run when its previous one has ended. */
	async #runRound(tasks: Iterator<Task>): Promise<void> {
		const lane = async (): Promise<void> => {
			while (!this.#isOver) {
				const { value: task, done } = tasks.next();
				if (done) return;
				await this.#run(task);
			}
		};
		await Promise.all(Array.from({ length: this.#jobs }, lane));
	}

	async #run(task: Task): Promise<void> {
		const { simulation, regression } = task;
		const { file, name } = simulation;
		const { seed, focus } = task.options;
		const run = {
			simulation,
			seed,
			...(regression !== undefined && { regression: regression.path }),
			...(focus !== undefined && { focus }),
		};
		const { result, options, interleavings } = await searchInterleavings(
			task.options,
			regression?.found,
			async (options) => {
				const result = await this.#pool.ask({ kind: 'run', file, name, options });
				return { options, result, report: result.kind === 'ran' ? result.report : undefined };
			},
		);
		if (result.kind === 'ran') {
			const { report } = result;
			const remark = regression && cutShortText(regression.path, interleavings);
			const search = options.calls && { interleavings, ...(remark && { remark }) };
			await this.#ended(
				{ ...run, ...search, failures: report.failures, report },
				{ ...task, options },
			);
		} else if (result.kind === 'lost' && result.how !== 'closed') {
			await this.#ended({ ...run, failures: [failureOf(result)] }, task);
		} else if (result.kind === 'rejected') {
			// A run that cannot start ends the batch and all loops.
			const what = regression ? `the saved finding ${regression.path}` : `seed ${seed}`;
			this.#error ??= invalid(file, `'${name}' with ${what}: ${result.message}`);
			await this.#pool.close();
		}
	}

	async #search({ simulation, options }: Task): Promise<void> {
		const run = async (own: SeedOptions): Promise<Report | string> => {
			const result = await this.#pool.ask({ kind: 'run', ...simulation, options: own });
			return result.kind === 'ran' ? result.report : 'message' in result ? result.message : '';
		};
		const sums = await searchAnomalies(options, run, async (report, own) => {
			const { seed, failures } = report;
			const { finding, isNew } = this.#findings.add(
				{ simulation, seed, failures },
				failures[0] as Failure,
			);
			if (isNew) await this.#conclude(finding, report, own);
		});
		const earlier = this.#comparisons.get(simulation);
		if (!this.#isStopped) this.#comparisons.set(simulation, earlier ? sumOf(earlier, sums) : sums);
	}

	/** Further seeds of its loop wait: taking turns with them would double the time until a story is printed. */
	async #ended(run: SeedRun, task: Task): Promise<void> {
		const { options, regression } = task;
		this.#tally.add(run);
		this.#options.on?.ran?.(run);
		const fresh: OpenFinding[] = [];
		for (const failure of [...independentOf(run.failures), ...(run.report?.warnings ?? [])]) {
			const { finding, isNew } = (failure.kind === 'warning' ? this.#warnings : this.#findings).add(
				run,
				failure,
			);
			if (regression && isSavedFailure(regression, failure)) finding.hasComeBack = true;
			if (isNew) fresh.push(finding);
		}
		// Stuck work is slow to shrink, and a warning of its run often names the cause.
		if (fresh[0]?.failure.kind === 'eventually') fresh.push(fresh.shift() as OpenFinding);
		let isSearchDue = task.isSearched === true && run.report?.isGenerated === true;
		for (const finding of [...fresh, undefined]) {
			// The search may prove what a warning only suspects.
			if (isSearchDue && (finding === undefined || finding.failure.kind === 'warning')) {
				isSearchDue = false;
				if (!this.#isOver) await this.#search(task);
			}
			if (finding && !this.#isProven(finding)) await this.#conclude(finding, run.report, options);
		}
	}

	/** Whether a warning says only that an anomaly is likely, which has been found. */
	#isProven({ simulation, failure }: BatchFinding): boolean {
		return this.#findings
			.inOrderOf(this.#simulations)
			.some(
				(one) => one.simulation === simulation && failure.name === `suspected ${one.failure.name}`,
			);
	}

	/** Shrinks a finding if possible, and reports it. */
	async #conclude(
		finding: OpenFinding,
		report: Report | undefined,
		options: SeedOptions,
	): Promise<void> {
		let failed: FailedRerun | undefined;
		if (options.oracles && report) {
			// The oracles have shrunk it already.
			finding.investigated = withSelectionOf(options, unshrunk(report, finding.failure));
		} else if (
			(finding.failure.kind === 'warning' ? this.#warnings : this.#findings).count >
			limits.findingsShrunk
		) {
			finding.remark = `Only the first ${limits.findingsShrunk} findings are shrunk.`;
		} else if (report?.failures[0]?.kind === 'stuck' && report.realMs > limits.stuckRunMs) {
			finding.remark = 'It was not shrunk, because each attempt would wait for the loop again.';
		} else if (report !== undefined && this.#options.shrinkAttemptsMax !== 0) {
			try {
				await this.#investigate(finding, report, options, (rerun) => {
					failed ??= rerun;
				});
			} catch (error) {
				finding.remark = this.#isStopped ? stopped(finding) : (error as Error).message;
			}
		}
		this.#options.on?.found?.(finding);
		// Otherwise the batch would pass, although it has seen a failure.
		if (failed !== undefined && this.#findings.count === 0)
			await this.#adopt(finding.simulation, failed);
	}

	/** Makes a finding of a run that has failed while a warning was being shrunk. */
	async #adopt(simulation: SimulationName, { report, options }: FailedRerun): Promise<void> {
		const { seed, focus } = options;
		const { failures } = report;
		const run = { simulation, seed, failures, ...(focus !== undefined && { focus }) };
		const { finding } = this.#findings.add(run, failures[0] as Failure);
		await this.#conclude(finding, report, options);
	}

	/** @throws {Error} A run failed to start. The message becomes the remark. */
	async #investigate(
		finding: OpenFinding,
		first: Report,
		options: SeedOptions,
		onFailed: (rerun: FailedRerun) => void,
	): Promise<void> {
		const { file, name } = finding.simulation;
		const rerun = async (more: Partial<SeedOptions>): Promise<Report> => {
			const request = { kind: 'run', file, name, options: { ...options, ...more } } as const;
			const result = await this.#pool.ask(request);
			if (result.kind === 'ran') {
				const { report } = result;
				if (showsBug(report, more)) onFailed({ report, options: request.options });
				return report;
			}
			if (!('message' in result)) throw new TypeError('a run did not return a report');
			throw new Error(`It was not shrunk: ${result.message}.`);
		};
		const second = this.#secondRuns.get(first) ?? (await rerun({ entries: 1 }));
		this.#secondRuns.set(first, second);
		const isRepeatable = second.traceHash === first.traceHash;
		if (!isRepeatable) finding.remark = unrepeatable(first, second);
		// A stop during the shrinking must not lose the story.
		if (isRepeatable)
			finding.investigated = withSelectionOf(options, unshrunk(second, finding.failure));
		const usual = first.isGenerated ? limits.shrinkAttemptsOfWorkloads : limits.shrinkAttempts;
		const { shrinkAttemptsMax = usual, on } = this.#options;
		const investigated = await investigate(isRepeatable ? second : first, rerun, {
			failure: finding.failure,
			attemptsMax: isRepeatable && finding.regression === undefined ? shrinkAttemptsMax : 0,
			shouldContinue: () => !this.#isStopped,
			progress: (attempts, candidate) => on?.shrinking?.(finding, attempts, candidate),
		});
		finding.investigated = withSelectionOf(options, investigated);
	}

	get #isStopped(): boolean {
		return this.#options.signal?.aborted ?? false;
	}

	get #isOver(): boolean {
		const { findingsMax = Number.POSITIVE_INFINITY } = this.#options;
		return this.#isStopped || this.#error !== undefined || this.#findings.count >= findingsMax;
	}
}

/** Other options of ordinary seeds do not apply: a regression defines its own faults. */
function replaysOf(
	simulation: SimulationName,
	{ replacements, settings, from, encryptionKey }: NonNullable<BatchOptions['options']>,
): readonly Task[] {
	const replacing = { ...(replacements && { replacements }), ...(settings && { settings }) };
	const snapshot = from && { from, ...(encryptionKey && { encryptionKey }) };
	const directory = fileURLToPath(new URL('regressions/', simulation.file));
	try {
		return readRegressions(directory, simulation.name)
			.filter((regression) => !isOfAnotherModule(regression, fileURLToPath(simulation.file)))
			.filter(({ snapshotTakenAt }) => snapshotTakenAt === undefined || snapshot)
			.map((regression) => ({
				simulation,
				options: {
					...replacing,
					...(regression.snapshotTakenAt && snapshot),
					...replayOptionsOf(regression),
				},
				regression,
			}));
	} catch (error) {
		const problem = (error as Error).message.replace(/\.$/, '');
		throw new FlotillaError('FLOTILLA_SIM_INVALID', `${problem}. Correct or delete the file.`);
	}
}

/** A directory may have several apps. If the module of a finding is gone, it has probably been renamed. */
function isOfAnotherModule({ simulation, module }: SavedRegression, file: string): boolean {
	// Other names are unique in their directory.
	if (simulation !== generatedName) return false;
	const own = module === undefined ? file : resolve(file, '..', module);
	return own !== file && existsSync(own);
}

/** Later failures often follow from the first. Those of the built-in checks name its cause instead. */
function independentOf(failures: readonly Failure[]): readonly Failure[] {
	return failures.filter(({ kind }, index) => index === 0 || kind === 'always');
}

/** With fewer calls, a scenario may fail only because it expects more to have happened. */
function showsBug({ failures: [failure] }: Report, { calls }: Partial<SeedOptions>): boolean {
	if (failure === undefined || calls?.length === 0) return false;
	return calls === undefined || (failure.kind !== 'eventually' && failure.kind !== 'scenario');
}

function invalid(file: string, problem: string): FlotillaError {
	const message = `${fileURLToPath(file)} cannot be run: ${problem.replace(/\.$/, '')}.`;
	return new FlotillaError('FLOTILLA_SIM_INVALID', message);
}

function failureOf({ how, message }: Lost): Failure {
	const kind = how === 'hung' ? 'stuck' : 'unhandled';
	return { kind, name: 'the worker thread', message, atMs: 0 };
}

/** A saved finding is not shrunk again, so it lacks at most its story. */
function stopped({ regression }: OpenFinding): string {
	return regression === undefined
		? 'The batch was stopped. To shrink this finding, run its seed again, but leave out --trace.'
		: 'The batch was stopped. For its whole story, replay its file without --trace.';
}

function unrepeatable(first: Report, second: Report): string {
	return (
		`The second run of this seed did something else (trace ${first.traceHash}, then ` +
		`${second.traceHash}): something in it does not come from the simulator, such as state that ` +
		'a package in node_modules keeps. So it was not shrunk.'
	);
}
