import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readTextFile } from 'flotilla/internal';
import type { Failure } from '../kernel/assertions.ts';
import { truncated } from '../kernel/truncated.ts';
import { type Counterexample, isCounterexample } from '../oracles/counterexample.ts';
import type { FaultSelection } from '../scenario/swarm.ts';
import type { SimulateOptions } from '../simulation/options.ts';
import { areScriptedCalls, type ScriptedCall } from '../workload/script/script.ts';
import type { Finding } from './investigate.ts';

/** The length of the message in a file, which users commit. */
const MESSAGE_MAX = 10_000;

/** A saved finding, which later runs replay: JSON in `regressions/` beside the scenario. */
export interface Regression {
	/** The format. Each one only adds optional fields to the one before. */
	readonly version: 1 | 2 | 3 | 4;
	/** The name of the simulation. */
	readonly simulation: string;
	readonly seed: number;
	/** The ids of the necessary faults. Default: all faults of the seed. */
	readonly only?: readonly string[];
	/**
	 * The duration of the faults in virtual milliseconds, if it differs from that of the simulation.
	 */
	readonly forMs?: number;
	/** The selection of faults, if it differs from that of the simulation. */
	readonly faults?: FaultSelection;
	/** The engine of portable services, if it was chosen for the run. */
	readonly engine?: NonNullable<SimulateOptions['engine']>;
	/** The limits that its run had in addition to those of the simulation. */
	readonly limits?: SimulateOptions['limits'];
	/** The goal towards which its batch had steered the run. */
	readonly focus?: string;
	/** The file with the app or the simulation, relative to the parent of the directory. Default: any `*.sim.ts` there. */
	readonly module?: string;
	/** The moment of the snapshot from which it started, if that was chosen for the run. Only a run `from` a snapshot replays it. */
	readonly snapshotTakenAt?: string;
	/** A description of the finding, for readers of the file. */
	readonly found: { readonly kind: string; readonly name: string; readonly message: string };
	/** For a generated workload: the calls to replay. Default: those that the seed generates. */
	readonly calls?: readonly ScriptedCall[];
	/** For an anomaly: the requests whose schedules to compare. */
	readonly oracles?: Counterexample;
}

/** A regression that was read from a directory. */
export interface SavedRegression extends Regression {
	/** The path of the file. */
	readonly path: string;
}

/**
 * Saves a finding. It never replaces a file that replays another run. For a run from a snapshot, it saves only the first seed.
 *
 * @param runOptions The options of its run that differ from those of the simulation.
 * @returns The path of the file.
 */
export function saveRegression(
	directory: string,
	simulation: string,
	found: Finding,
	{
		forMs,
		faults,
		engine,
		limits,
		focus,
		module,
		snapshotTakenAt,
	}: Pick<
		Regression,
		'forMs' | 'faults' | 'engine' | 'limits' | 'focus' | 'module' | 'snapshotTakenAt'
	> = {},
): string {
	const finding = found.firstSeed === undefined ? found : withoutData(found);
	const { seed, only, calls, counterexample, failure } = finding;
	const { kind, name } = failure;
	const regression: Regression = {
		// An earlier release would ignore a counterexample, and pass.
		version: counterexample ? 4 : 3,
		simulation,
		seed,
		...(only !== undefined && { only }),
		...(forMs !== undefined && { forMs }),
		...(faults !== undefined && { faults }),
		...(limits !== undefined && { limits }),
		...(focus !== undefined && { focus }),
		...(engine !== undefined && { engine }),
		...(module !== undefined && { module }),
		...(snapshotTakenAt !== undefined && { snapshotTakenAt }),
		found: { kind, name, message: truncated(failure.message, MESSAGE_MAX) },
		...(calls !== undefined && { calls }),
		...(counterexample !== undefined && { oracles: counterexample }),
	};
	const text = `${JSON.stringify(regression, keepInfinity, '\t')}\n`;
	const stem = join(directory, findingFileName(simulation, finding));
	let path = `${stem}.json`;
	for (let number = 2; existsSync(path) && !hasSameRun(path, text); number++)
		path = `${stem}-${number}.json`;
	mkdirSync(directory, { recursive: true });
	writeFileSync(path, text);
	return path;
}

/**
 * Values of a snapshot reach inputs, principals, messages, and the names of steps and of machines, also in forms that no search
 * would recognise. The seed generates all of them again.
 */
function withoutData({ only: _, calls: __, ...finding }: Finding): Finding {
	const { seed, firstSeed = seed, failure } = finding;
	const message = 'The run started from a snapshot, so only its replay shows the details.';
	return {
		...finding,
		seed: firstSeed,
		failure: { ...failure, name: digestOf(failure.name), message },
	};
}

/** Whether a failure is the one for which a regression was saved. */
export function isSavedFailure({ found }: Regression, { name }: Failure): boolean {
	return found?.name === name || found?.name === digestOf(name);
}

function digestOf(text: string): string {
	return createHash('sha256').update(text).digest('hex').slice(0, 6);
}

/** Two bugs that break one invariant may have the same seed and faults, and differ only in their calls. */
function hasSameRun(path: string, text: string): boolean {
	const runOf = (json: string): unknown => ({ ...JSON.parse(json), found: undefined });
	try {
		return isDeepStrictEqual(runOf(readFileSync(path, 'utf8')), runOf(text));
	} catch {
		return false;
	}
}

/** Returns a name for the files of a finding, without an extension. */
export function findingFileName(
	simulation: string,
	{ seed, only = ['all'], failure }: Finding,
): string {
	// The slug is cut, and has only letters and digits of ASCII.
	const identity = [simulation, failure.kind, failure.name, ...only].join('\n');
	return `${slug(`${simulation} ${failure.name}`)}-${seed}-${digestOf(identity)}`;
}

/**
 * Reads the regressions of a simulation from a directory, sorted by name; none if the directory does not
 * exist.
 *
 * @throws {TypeError} A file cannot be read as a regression, or was written by a newer version.
 */
export function readRegressions(directory: string, simulation: string): readonly SavedRegression[] {
	return namesIn(directory)
		.map((name) => join(directory, name))
		.map((path) => ({ ...readRegression(path), path }))
		.filter((regression) => regression.simulation === simulation);
}

function namesIn(directory: string): readonly string[] {
	try {
		return readdirSync(directory)
			.filter((name) => name.endsWith('.json'))
			.sort();
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
		throw error;
	}
}

/** Returns the options that replay a regression. */
export function replayOptionsOf({
	seed,
	only,
	forMs,
	faults,
	limits,
	focus,
	engine,
	calls,
	oracles,
}: Regression): Pick<
	Regression,
	'seed' | 'only' | 'calls' | 'oracles' | 'forMs' | 'faults' | 'limits' | 'focus' | 'engine'
> {
	return {
		seed,
		...(only !== undefined && { only }),
		...(forMs !== undefined && { forMs }),
		...(faults !== undefined && { faults }),
		...(limits !== undefined && { limits }),
		...(focus !== undefined && { focus }),
		...(engine !== undefined && { engine }),
		...(calls !== undefined && { calls }),
		...(oracles !== undefined && { oracles }),
	};
}

/** @throws {TypeError} The file cannot be read as a regression, or was written by a newer version. */
export function readRegression(path: string): Regression {
	let value: Partial<Regression>;
	try {
		value = JSON.parse(readTextFile(path), reviveInfinity) as Partial<Regression>;
	} catch (error) {
		throw new TypeError(`${path} is not a regression: ${(error as Error).message}`);
	}
	if (typeof value?.version !== 'number')
		throw new TypeError(`${path} is not a regression: it has no number as its version.`);
	if (![1, 2, 3, 4].includes(value.version)) {
		throw new TypeError(`${path} has the version ${value.version}; this simulator reads 1 to 4.`);
	}
	const { simulation, seed, only = [], calls = [], forMs = 0, module = '' } = value;
	const isWhole =
		typeof simulation === 'string' &&
		typeof module === 'string' &&
		Number.isSafeInteger(seed) &&
		Number.isSafeInteger(forMs) &&
		Array.isArray(only) &&
		areScriptedCalls(calls) &&
		(value.oracles === undefined || isCounterexample(value.oracles));
	if (!isWhole)
		throw new TypeError(`${path} is not a regression: something is missing or has the wrong type.`);
	return value as Regression;
}

/** JSON has no `Infinity`, which limits of retention can be. */
function keepInfinity(_key: string, value: unknown): unknown {
	return value === Infinity ? 'Infinity' : value;
}

function reviveInfinity(key: string, value: unknown): unknown {
	return value === 'Infinity' && key.endsWith('Ms') ? Infinity : value;
}

function slug(text: string): string {
	return text
		.toLowerCase()
		.replaceAll(/[^a-z0-9]+/g, '-')
		.replaceAll(/^-|-$/g, '')
		.slice(0, 60);
}
