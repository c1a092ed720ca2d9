import { types } from 'node:util';
import type { App } from 'flotilla';
import { platformStates, resolveLimits } from 'flotilla/internal';
import type { RunOptions } from 'flotilla/run';
import { type Counterexample, isCounterexample } from '../oracles/counterexample.ts';
import type { FaultSelection } from '../scenario/swarm.ts';
import { areScriptedCalls, type ScriptedCall } from '../workload/script/script.ts';

/** The URL of a module whose default export is the app; or two versions that run in one fleet. */
export type AppUrl = string | { readonly old: string; readonly new: string };

/** The options of one run. */
export interface SimulateOptions {
	/** An integer, 0 to 2^53 - 1. The same seed and the same code give the same run. */
	readonly seed: number;
	/**
	 * The number of instances of each service: one number for all, or by name. Default: 2. `'one
	 * process'` runs the whole app in one process with embedded databases.
	 */
	readonly instances?: number | Readonly<Record<string, number>> | 'one process';
	/**
	 * The number of shards of each service that is `sharded`, 1 to 8. Each has its own database server and `instances`.
	 * Default: 2, but 1 in `'one process'` and `from` a snapshot, which allow no more.
	 */
	readonly shards?: number;
	/**
	 * Runs the app on `replicated()` databases, by Raft for `true`. `instances` is then 3 (the default), 5 or 7 machines
	 * `APP-1`, … that each run all services. With numbers by name, each service has its own group.
	 */
	readonly replicated?: boolean | 'raft' | 'paxos';
	/**
	 * The database engine of services with portable SQL. `'postgres'` needs `@flotilla/pglite`, takes about three times as long, and
	 * excludes `replicated`. A service that declares a dialect keeps its engine. Default: `'sqlite'`.
	 */
	readonly engine?: 'sqlite' | 'postgres';
	/**
	 * `'database'`: the processes find each other by their database server, as a fleet without `registry` does.
	 * By default, they know all instances, except under the fault `discovery.stale`.
	 */
	readonly registry?: 'database';
	/** The settings of services, as for `run()`. The simulated processes have no environment variables for them. */
	readonly settings?: RunOptions['settings'];
	/** The limits of every process, as for `run()`. Simulated database servers have small pools and no statement timeout. */
	readonly limits?: RunOptions['limits'];
	/**
	 * The path or the `file:` URL of a snapshot of `flotilla backup`, with at most 100,000 rows and 20 MB. The run starts with its data, its
	 * waiting work and its time, and never changes the file. It needs `@flotilla/server`, and excludes `replicated`. Default: empty databases.
	 */
	readonly from?: string;
	/** The key with which the stored results of that snapshot were encrypted, as for `run()` but without `file:`. Default: a fixed one. */
	readonly encryptionKey?: string;
	/** The share of transactions that run twice on purpose, 0 to 1, as for `run()`. Default: 0.05. */
	readonly rerunTransactions?: number;
	/** The number of machines with clients. Default: 2. */
	readonly clients?: number;
	/** The faults that a run may enable. Each run enables some of them. Default: `all`. */
	readonly faults?: FaultSelection;
	/** The duration of the faults in virtual milliseconds. Default: 30_000. */
	readonly forMs?: number;
	/** How long everything may take to complete after the end of the faults. Default: 120_000. */
	readonly settleMs?: number;
	/**
	 * Rolls a new version out, back and out again during the scenario. The URLs are those of two modules, which
	 * replace the app, or of two directories (with a trailing `/`) that have the app at the same path.
	 */
	readonly rollout?: { readonly old: string; readonly new: string };
	/**
	 * Errors that handlers throw on purpose. Any other undeclared error that no fault explains fails the run. Each entry
	 * is searched for in the text `HANDLER threw MESSAGE`, such as `mailer on orders@1/placed threw not yet`.
	 */
	readonly expectedErrors?: readonly (string | RegExp)[];
	/** The ids of the only faults that may strike. Replays a part of an earlier run. */
	readonly only?: readonly string[];
	/** The calls that `world.runWorkload` makes instead of generating them: those of a `Finding`. */
	readonly calls?: readonly ScriptedCall[];
	/**
	 * Replaces the calls of `world.runWorkload` by those of the oracles, and ends the run after them. The app then runs in one process,
	 * without faults. With `'search'`, the report may have a counterexample. With that, the run fails if the app still has its anomaly.
	 */
	readonly oracles?: 'search' | Counterexample;
	/**
	 * The name of a `CoverageItem` to steer the run towards: a state of the platform gets the faults that lead to it, and
	 * a generated workload prefers an operation.
	 */
	readonly focus?: string;
	/**
	 * Whether to look for warnings, such as ignored conditions, in the calls of a scenario of your own too. A generated workload
	 * always does. `strict` sets it. Default: `false`.
	 */
	readonly warnings?: boolean;
	/** How many of the last events to describe. With any, the report has stories too. Default: 0. */
	readonly entries?: number;
	/** Source texts that replace files on disk, by file URL. For planted bugs. */
	readonly replacements?: ReadonlyMap<string, string>;
	/**
	 * Whether every process also gets its own copies of the platform's modules: slower, with the same
	 * trace. Default: `false`.
	 */
	readonly ownPlatform?: boolean;
	/**
	 * Installed packages that keep state between calls. Each process gets its own copies of their
	 * modules. They must be ES modules. Known ones, such as nanoid and uuid, need not be listed.
	 */
	readonly ownPackages?: readonly string[];
	/** How microtasks are drained. Both ways give the same trace. Default: `tick`, which is faster. */
	readonly drain?: 'tick' | 'macrotask';
}

export const defaults = {
	instances: 2,
	members: 3,
	shards: 2,
	clients: 2,
	rerunTransactions: 0.05,
	faults: 'all',
	forMs: 30_000,
	settleMs: 120_000,
	entries: 0,
} as const;

const INSTANCES_MAX = 500;
const CLIENTS_MAX = 16;
const SHARDS_MAX = 8;

const NAMES: Readonly<Record<keyof SimulateOptions, true>> = {
	seed: true,
	instances: true,
	shards: true,
	replicated: true,
	engine: true,
	registry: true,
	settings: true,
	limits: true,
	from: true,
	encryptionKey: true,
	clients: true,
	rerunTransactions: true,
	faults: true,
	forMs: true,
	settleMs: true,
	rollout: true,
	expectedErrors: true,
	only: true,
	calls: true,
	oracles: true,
	focus: true,
	warnings: true,
	entries: true,
	replacements: true,
	ownPlatform: true,
	ownPackages: true,
	drain: true,
};

/**
 * @throws {TypeError} An option is invalid. The message names it.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a limit is unknown or out of range.
 */
export function checkOptions(options: SimulateOptions): void {
	const unknown = Object.keys(options).find((name) => !Object.hasOwn(NAMES, name));
	if (unknown !== undefined) {
		throw new TypeError(
			`There is no option '${unknown}'. There are: ${Object.keys(NAMES).join(', ')}.`,
		);
	}
	checkReplicated(options);
	checkEngine(options);
	checkFrom(options);
	resolveLimits(options.limits);
	const { only, drain = 'tick', registry } = options;
	if (registry !== undefined && registry !== 'database') {
		throw new TypeError(`'registry' is '${registry}', but only 'database' is possible.`);
	}
	if (registry === 'database' && options.instances === 'one process') {
		throw new TypeError("'registry' is 'database', but one process needs none.");
	}
	if (only !== undefined && !Array.isArray(only))
		throw new TypeError("'only' is not a list of ids.");
	if (options.calls !== undefined && !areScriptedCalls(options.calls))
		throw new TypeError(
			"'calls' is not a list of the calls of a finding. For a number of calls, write world.runWorkload({ calls }).",
		);
	const { oracles = 'search' } = options;
	if (oracles !== 'search' && !isCounterexample(oracles))
		throw new TypeError("'oracles' is neither 'search' nor the counterexample of a finding.");
	const { expectedErrors = [] } = options;
	const isPattern = (one: unknown) =>
		types.isRegExp(one) || (typeof one === 'string' && one !== '');
	if (!Array.isArray(expectedErrors) || !expectedErrors.every(isPattern)) {
		throw new TypeError("'expectedErrors' is not a list of texts and regular expressions.");
	}
	if (![undefined, true, false].includes(options.warnings))
		throw new TypeError(`'warnings' is ${options.warnings}, neither true nor false.`);
	if (drain !== 'tick' && drain !== 'macrotask') {
		throw new TypeError(`'drain' is ${drain}, neither 'tick' nor 'macrotask'.`);
	}
	const { seed, instances = 1, clients = 1, forMs = 0, settleMs = 0, entries = 0 } = options;
	const { rerunTransactions: share = 0 } = options;
	if (!(share >= 0 && share <= 1))
		throw new TypeError(`'rerunTransactions' is ${share}, not a number from 0 to 1.`);
	whole('seed', seed, 0, Number.MAX_SAFE_INTEGER);
	whole('clients', clients, 1, CLIENTS_MAX);
	whole('shards', options.shards ?? 1, 1, SHARDS_MAX);
	whole('forMs', forMs, 0, 86_400_000);
	whole('settleMs', settleMs, 0, 86_400_000);
	whole('entries', entries, 0, 1_000_000);
	if (typeof instances === 'number') whole('instances', instances, 1, INSTANCES_MAX);
	if (typeof instances === 'string' && instances !== 'one process') {
		throw new TypeError(
			`'instances' is '${instances}': a number, numbers by service, or 'one process'.`,
		);
	}
	if (typeof instances !== 'object') return;
	for (const [service, count] of Object.entries(instances)) {
		whole(`instances.${service}`, count, 1, INSTANCES_MAX);
	}
}

function checkEngine({ engine = 'sqlite', replicated }: SimulateOptions): void {
	if (engine !== 'sqlite' && engine !== 'postgres')
		throw new TypeError(`'engine' is '${engine}', neither 'sqlite' nor 'postgres'.`);
	if (engine === 'postgres' && replicated) {
		throw new TypeError(
			"'engine' is 'postgres', but 'replicated' databases are SQLite. Leave out one of the two, or choose other simulations.",
		);
	}
}

function checkFrom({ from, replicated, oracles }: SimulateOptions): void {
	if (from === undefined) return;
	if (typeof from !== 'string' || from === '')
		throw new TypeError("'from' is neither the path nor the URL of a snapshot.");
	// A counterexample would copy values of its rows.
	if (oracles)
		throw new TypeError("'oracles' cannot start 'from' a snapshot. Leave out one of the two.");
	if (replicated) {
		throw new TypeError(
			"'replicated' databases cannot start 'from' a snapshot. Leave out one of the two, or choose other simulations.",
		);
	}
}

function checkReplicated({
	replicated = false,
	instances = defaults.members,
	registry,
}: SimulateOptions): void {
	if (replicated === false) return;
	if (![true, 'raft', 'paxos'].includes(replicated)) {
		throw new TypeError(`'replicated' is ${replicated}, neither true, 'raft' nor 'paxos'.`);
	}
	if (registry !== undefined) throw new TypeError("'replicated' leaves no server for 'registry'.");
	for (const count of typeof instances === 'object' ? Object.values(instances) : [instances]) {
		if (count === 3 || count === 5 || count === 7) continue;
		throw new TypeError(`'replicated' needs 3, 5 or 7 instances, not ${count}.`);
	}
}

/** @throws {TypeError} The value is neither a URL nor a pair of URLs. */
export function urlsOf(app: AppUrl): { readonly old: string; readonly new: string } {
	const urls = typeof app === 'string' ? { old: app, new: app } : app;
	// A relative path would be resolved from a module of the simulator.
	const isUrl = (url: unknown) => typeof url === 'string' && !url.startsWith('.');
	if (isUrl(urls?.old) && isUrl(urls.new)) return urls;
	throw new TypeError(
		"The app is the URL of a module, such as import.meta.resolve('./app.ts'), or `{ old, new }` with two of them.",
	);
}

/** @throws {TypeError} The options name a service that the app does not have. */
export function checkInstances({ name, services }: App, { instances }: SimulateOptions): void {
	if (typeof instances !== 'object') return;
	const known = services.map(({ contract }) => contract.name);
	for (const service of Object.keys(instances)) {
		if (known.includes(service)) continue;
		throw new TypeError(
			`'instances' names '${service}', but the app ${name} has: ${known.join(', ')}.`,
		);
	}
}

/**
 * Saved calls need no steering, so they outlive the operation of their focus.
 *
 * @throws {TypeError} The focus is neither a state of the platform nor a part of an operation.
 */
export function checkFocus({ services }: App, { focus, calls }: SimulateOptions): void {
	if (focus === undefined || calls !== undefined || Object.hasOwn(platformStates, focus)) return;
	const addresses = services.flatMap(({ contract }) =>
		[...contract.operations.values()].map(({ address }) => address),
	);
	if (addresses.includes(String(focus).split(':', 1)[0] as string)) return;
	throw new TypeError(
		`'focus' is '${focus}', but must be a state such as saga.taken-over, or begin with one of: ${addresses.join(', ')}.`,
	);
}

function whole(name: string, value: number, least: number, most: number): void {
	if (Number.isInteger(value) && value >= least && value <= most) return;
	throw new TypeError(`'${name}' is ${value}, not a whole number from ${least} to ${most}.`);
}
