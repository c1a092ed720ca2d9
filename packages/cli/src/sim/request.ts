import { randomInt } from 'node:crypto';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { UsageError } from '@flotilla/server/cli';
import {
	type BatchOptions,
	type Regression,
	replayOptionsOf,
	type SimulateOptions,
	type SnapshotFile,
	selectFaults,
} from '@flotilla/simulator';
import type { Limits } from 'flotilla/run';
import { findSimulations } from './simulation-files.ts';

/** The arguments of `flotilla sim`. */
export interface SimArguments {
	readonly seeds?: number;
	readonly seed?: number;
	readonly random?: boolean;
	readonly simulation?: readonly string[];
	readonly faults?: readonly string[];
	/** The ids of faults, or `none`. */
	readonly only?: readonly string[];
	/** Virtual milliseconds. */
	readonly for?: number;
	/** The paths of the old and the new version. */
	readonly rollout?: readonly string[];
	/** The path of a snapshot. */
	readonly from?: string;
	readonly engine?: 'sqlite' | 'postgres';
	readonly focus?: string;
	readonly strict?: boolean;
	readonly jobs?: number;
	readonly shrinkAttempts?: number;
	readonly save: boolean;
	readonly trace?: boolean;
	readonly json?: boolean;
	readonly cores?: 'raft' | 'paxos' | 'pbft';
	readonly demo?: 'cap';
	readonly svg?: boolean;
}

/** The simulations to run, and how to show them. */
export interface SimRequest {
	readonly batch: BatchOptions;
	readonly shows: 'text' | 'json' | 'trace';
	/** Whether findings are saved as files. */
	readonly saves: boolean;
	readonly snapshot?: SnapshotFile;
	/** The URL of the app that runs in the place of a directory without simulations. */
	readonly impliedApp?: string;
}

const SEEDS = 20;
/** How many of the last entries a trace keeps. */
const TRACE_ENTRIES = 500_000;
/** Small enough to type, large enough to be new. */
const RANDOM_MAX = 2 ** 31;

/** The parts of a project's configuration that simulations use. */
export interface Configured {
	/** A saved finding has its own. */
	readonly limits?: Partial<Limits>;
	/** Only for a generated workload: a scenario has its own. */
	readonly settings?: SimulateOptions['settings'];
	/** The path of the module with the app. */
	readonly app?: string | undefined;
	/** That of `--from`, and the key of its stored results. */
	readonly snapshot?: SnapshotFile;
	readonly encryptionKey?: string | undefined;
}

/**
 * @throws {UsageError} Options contradict each other, or name something that does not exist.
 */
export function requestOf(
	path: string,
	typed: SimArguments,
	{ limits = {}, settings, app, snapshot, encryptionKey }: Configured = {},
): SimRequest {
	const { files, regression, isApp, impliedApp, app: beside } = findSimulations(path, app);
	const { trace = false, json = false, simulation, jobs, shrinkAttempts } = typed;
	const seeds = regression === undefined ? seedsOf(typed) : [regression.seed];
	if (regression !== undefined) {
		rejectBesideRegression(typed);
		requireSnapshotOf(regression, snapshot);
	}
	// A finding from a snapshot is saved as its seed alone, without the faults of `--only`.
	const fitsFile = typed.rollout === undefined && !(snapshot && typed.only);
	if (trace && seeds.length > 1) {
		throw new UsageError(
			'--trace prints a single run: choose it with --seed S and leave out --seeds.',
		);
	}
	const simulations = regression === undefined ? simulation : [regression.simulation];
	return {
		shows: trace ? 'trace' : json ? 'json' : 'text',
		// The old version will be gone when later runs replay their regressions.
		saves: typed.save && regression === undefined && fitsFile,
		...(snapshot && { snapshot }),
		...(impliedApp !== undefined && { impliedApp }),
		batch: {
			files,
			seeds,
			options: {
				...(regression === undefined && Object.keys(limits).length > 0 && { limits }),
				...(isApp && settings !== undefined && { settings }),
				...(snapshot && { from: snapshot.path, ...(encryptionKey && { encryptionKey }) }),
				...runOptionsOf(typed, regression),
			},
			...(regression !== undefined && { saved: { ...regression, path: resolve(path) } }),
			steer: true,
			// These repeat one run, or ask about two versions.
			oracles: !trace && [regression, typed.only, typed.rollout].every((one) => one === undefined),
			// With an explicit seed, or for a trace, only that seed runs.
			regressions: typed.seed === undefined && !trace && regression === undefined,
			...(beside !== undefined &&
				simulations === undefined && { regressionsOfApp: { file: beside, settings } }),
			...(simulations !== undefined && { simulations }),
			...(jobs !== undefined && { jobs }),
			...(trace
				? { shrinkAttemptsMax: 0 }
				: shrinkAttempts !== undefined && { shrinkAttemptsMax: shrinkAttempts }),
		},
	};
}

export function seedsOf({
	seed,
	seeds,
	random = false,
	trace = false,
}: SimArguments): readonly number[] {
	const first = seed ?? (random ? randomInt(RANDOM_MAX) : 1);
	const length = seeds ?? (seed === undefined && !trace ? SEEDS : 1);
	return Array.from({ length }, (_, index) => first + index);
}

function runOptionsOf(
	typed: SimArguments,
	regression: Regression | undefined,
): NonNullable<BatchOptions['options']> {
	const { trace = false, for: forMs } = typed;
	return {
		...(typed.faults !== undefined && { faults: faultsOf(typed.faults) }),
		...(typed.only !== undefined && { only: onlyOf(typed.only, typed) }),
		...(forMs !== undefined && { forMs }),
		...(typed.engine !== undefined && { engine: typed.engine }),
		...(typed.focus !== undefined && { focus: typed.focus }),
		...(typed.strict && { warnings: true }),
		...(typed.rollout && { rollout: rolloutOf(typed.rollout) }),
		// With entries, a report has the responses of the calls.
		...(regression?.calls && { entries: 1 }),
		...(trace && { entries: TRACE_ENTRIES }),
		...(regression !== undefined && replayOptionsOf(regression)),
	};
}

function rolloutOf(paths: readonly string[]): { readonly old: string; readonly new: string } {
	const [old, now, third] = paths.map((path) => {
		if (!existsSync(path)) throw new UsageError(`There is no file or directory ${path}.`);
		return pathToFileURL(realpathSync(path)).href + (statSync(path).isDirectory() ? '/' : '');
	});
	if (old === now)
		throw new UsageError('OLD and NEW of --rollout are the same. Name two versions.');
	if (old && now && !third && old.endsWith('/') === now.endsWith('/')) return { old, new: now };
	throw new UsageError('--rollout takes OLD and NEW: two modules or two directories.');
}

function faultsOf(names: readonly string[]): 'all' | 'none' | readonly string[] {
	const [name] = names;
	return names.length === 1 && (name === 'all' || name === 'none') ? name : selected(names);
}

/** @throws {UsageError} There is no fault with one of the names. */
function selected(names: readonly string[]): readonly string[] {
	try {
		return selectFaults(names);
	} catch (error) {
		throw new UsageError((error as Error).message);
	}
}

function onlyOf(ids: readonly string[], { seed }: SimArguments): readonly string[] {
	if (seed === undefined) throw new UsageError('--only needs --seed: ids belong to one seed.');
	if (ids.length === 1 && ids[0] === 'none') return [];
	const wrong = ids.find((id) => !/^[^/]+\/.+#\d+$/.test(id));
	if (wrong !== undefined) {
		throw new UsageError(
			`'${wrong}' is not the id of a fault, such as process.crash/nemesis#0. For names, use --faults.`,
		);
	}
	selected(ids.map((id) => id.slice(0, id.indexOf('/'))));
	return ids;
}

/** On other data, the replay would pass and look like a fix. */
function requireSnapshotOf({ snapshotTakenAt }: Regression, given: SnapshotFile | undefined): void {
	if (snapshotTakenAt === given?.takenAt) return;
	if (snapshotTakenAt === undefined)
		throw new UsageError('A saved finding defines its own run: leave out --from.');
	const other = given === undefined ? '' : `, not from that of ${given.takenAt}`;
	throw new UsageError(
		`This finding started from the snapshot of ${snapshotTakenAt}${other}. Name that snapshot with --from.`,
	);
}

/** Rejects options beside a saved finding, which already fixes the seed and its faults. */
function rejectBesideRegression(typed: SimArguments): void {
	const fixed = [
		'seed',
		'seeds',
		'random',
		'simulation',
		'faults',
		'only',
		'for',
		'rollout',
		'focus',
		'engine',
	] as const;
	const name = fixed.find((option) => typed[option] !== undefined);
	if (name === undefined) return;
	throw new UsageError(`A saved finding defines its own run: leave out --${name}.`);
}
