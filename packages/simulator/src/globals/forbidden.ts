import { AsyncResource } from 'node:async_hooks';
import { constants, type DatabaseSync } from 'node:sqlite';
import { Script } from 'node:vm';
import zlib from 'node:zlib';
import type { FlotillaError } from 'flotilla';
import { isVirtual, replaceImpureFunctions } from '../database/virtual-functions.ts';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import { reject, rejectMember, reportEscape } from './escape.ts';
import type { Patches } from './patch.ts';

/** A forbidden part of the real world, and its replacement. */
export interface Forbidden {
	/** A module of Node, or `globalThis`. */
	readonly from: string;
	/** The forbidden functions and classes. Default: all. */
	readonly names?: readonly string[];
	/** Exceptions that do not touch the real world. */
	readonly except?: readonly string[];
	readonly remedy: string;
	/** Whether only their results are forbidden, so that Node's own code may call them. They reach nothing outside. */
	readonly isOpenToNode?: boolean;
}

const FILES =
	'Services have no files. Read a constant one at the top of a module that the app imports statically, with readFileSync and not with a stream, a callback or a descriptor, or use the database of the service.';
const NETWORK =
	"Services reach each other through the contracts that they need. Declare a client with its own sockets as a resource() of 'flotilla/feature', and give that a double.";
const OUTSIDE =
	'Only requests of fetch, node:http, node:https and undici reach a double. Declare another client as a resource.';
const THREADS = 'Work that needs threads belongs outside of a service.';
const ZLIB = 'Use the function that ends in Sync.';
const COMPILE = 'Use new WebAssembly.Module() and new WebAssembly.Instance().';
const STORAGE = 'Use the database of the service.';
const CONTEXTS =
	'A separate context has the real clock and real randomness: run the code in this one.';
const ENGINE = 'What the thread does is not part of a simulation: measure in a benchmark.';
const COUNTERS = 'Use AsyncLocalStorage.';
const LOADING = 'Modules are loaded by the simulation: import them.';
const BLOBS = 'Pass the blob itself.';
const LOCKS = 'Machines share no locks: use the database of the service.';

/** Each entry has a row in the table of globals.test.ts. */
export const forbidden: readonly Forbidden[] = [
	{ from: 'node:fs', except: ['Stats', 'Dirent'], remedy: FILES },
	{ from: 'node:fs/promises', remedy: FILES },
	{
		from: 'node:net',
		except: ['isIP', 'isIPv4', 'isIPv6', 'BlockList', 'SocketAddress'],
		remedy: NETWORK,
	},
	{ from: 'node:tls', except: ['getCiphers', 'checkServerIdentity'], remedy: NETWORK },
	{ from: 'node:dgram', remedy: NETWORK },
	{ from: 'node:dns', remedy: NETWORK },
	{ from: 'node:dns/promises', remedy: NETWORK },
	{
		from: 'node:http',
		names: [
			'createServer',
			'Server',
			'setGlobalProxyFromEnv',
			'setMaxIdleHTTPParsers',
			'WebSocket',
		],
		remedy: OUTSIDE,
	},
	{ from: 'node:https', except: ['Agent', 'request', 'get'], remedy: OUTSIDE },
	{ from: 'node:http2', except: ['getDefaultSettings', 'getPackedSettings'], remedy: OUTSIDE },
	{ from: 'node:child_process', remedy: THREADS },
	{ from: 'node:cluster', remedy: THREADS },
	{
		from: 'node:worker_threads',
		names: [
			'Worker',
			'MessageChannel',
			'BroadcastChannel',
			'postMessageToThread',
			'setEnvironmentData',
		],
		remedy: THREADS,
	},
	{
		from: 'node:vm',
		names: ['createContext', 'runInContext', 'runInNewContext', 'measureMemory'],
		remedy: CONTEXTS,
		isOpenToNode: true,
	},
	{
		from: 'node:v8',
		names: [
			'getHeapStatistics',
			'getHeapSpaceStatistics',
			'getHeapCodeStatistics',
			'getHeapSnapshot',
			'writeHeapSnapshot',
			'queryObjects',
			'setFlagsFromString',
			'setHeapSnapshotNearHeapLimit',
			'takeCoverage',
			'stopCoverage',
			'GCProfiler',
		],
		remedy: ENGINE,
	},
	{
		from: 'node:async_hooks',
		names: ['createHook', 'executionAsyncId', 'triggerAsyncId'],
		remedy: COUNTERS,
		isOpenToNode: true,
	},
	{
		from: 'node:module',
		names: ['register', 'registerHooks', 'enableCompileCache', 'flushCompileCache'],
		remedy: LOADING,
	},
	{ from: 'node:inspector', names: ['Session', 'open', 'waitForDebugger'], remedy: THREADS },
	{ from: 'node:readline', names: ['createInterface'], remedy: FILES },
	{ from: 'node:readline/promises', names: ['createInterface'], remedy: FILES },
	{ from: 'node:repl', names: ['start'], remedy: FILES },
	{
		from: 'node:zlib',
		names: Object.keys(zlib).filter((name) => /(?:flate|zip|compress)(?:Raw)?$/i.test(name)),
		remedy: ZLIB,
	},
	{ from: 'globalThis', names: ['WebSocket', 'EventSource'], remedy: OUTSIDE },
	{ from: 'globalThis', names: ['MessageChannel', 'BroadcastChannel'], remedy: THREADS },
	{ from: 'globalThis', names: ['CompressionStream', 'DecompressionStream'], remedy: ZLIB },
];

const METHODS: readonly (readonly [
	target: object,
	owner: string,
	names: readonly string[],
	remedy: string,
])[] = [
	[Atomics, 'Atomics', ['wait', 'waitAsync'], 'Await a promise.'],
	[
		// A library without DOM types does not declare it.
		Reflect.get(globalThis, 'WebAssembly') as object,
		'WebAssembly',
		['compile', 'instantiate', 'compileStreaming', 'instantiateStreaming'],
		COMPILE,
	],
	[URL, 'URL', ['createObjectURL', 'revokeObjectURL'], BLOBS],
	[AsyncResource.prototype, 'AsyncResource', ['asyncId', 'triggerAsyncId'], COUNTERS],
	[Script.prototype, 'node:vm Script', ['runInNewContext', 'runInContext'], CONTEXTS],
	[
		Object.getPrototypeOf(navigator.locks) as object,
		'navigator.locks',
		['request', 'query'],
		LOCKS,
	],
];

/** Forbids all of it to code of processes. */
export function forbid(patches: Patches): void {
	for (const { from, names, except, remedy, isOpenToNode } of forbidden) {
		const target = from === 'globalThis' ? globalThis : process.getBuiltinModule(from);
		if (target === undefined) continue;
		for (const name of names ?? Object.keys(target)) {
			if (except?.includes(name)) continue;
			const shown = from === 'globalThis' ? name : `${from} ${name}`;
			reject(patches, target, name, shown, remedy, { isOpenToNode });
		}
	}
	for (const [target, owner, names, remedy] of METHODS) {
		const isOpenToNode = remedy === CONTEXTS || remedy === COUNTERS;
		for (const name of names)
			reject(patches, target, name, `${owner}.${name}`, remedy, { isOpenToNode });
	}
	for (const name of ['localStorage', 'sessionStorage']) {
		rejectMember(patches, globalThis, name, name, STORAGE);
	}
	patchDatabases(patches);
}

/**
 * Patches node:sqlite. A database in memory is allowed, with the time and randomness of the
 * process; a file is an escape, also one that SQL names. The class cannot be replaced where it was
 * imported by name, so this happens on first use.
 */
function patchDatabases(patches: Patches): void {
	const sqlite = process.getBuiltinModule('node:sqlite');
	if (sqlite === undefined) return;
	const { prototype } = sqlite.DatabaseSync;
	for (const name of ['prepare', 'exec', 'createTagStore']) {
		patches.virtual(prototype, name, (machine, [sql], original, database) =>
			runVirtually(database as DatabaseSync, machine, sql, original),
		);
	}
	reject(patches, prototype, 'loadExtension', 'node:sqlite loadExtension', STORAGE);
	reject(patches, sqlite, 'backup', 'node:sqlite backup', STORAGE);
}

function reportFile(machine: SimulatedProcess): FlotillaError {
	return reportEscape(machine, 'node:sqlite DatabaseSync with a file', STORAGE);
}

function runVirtually(
	database: DatabaseSync,
	machine: SimulatedProcess,
	sql: unknown,
	run: () => unknown,
): unknown {
	makeVirtual(database, machine);
	if (typeof sql !== 'string' || !NAMES_FILES.some((word) => sql.toLowerCase().includes(word)))
		return run();
	// Also called for `vacuum into`, which attaches its target.
	database.setAuthorizer((action, path) => {
		if (action === constants.SQLITE_ATTACH && path !== '' && path !== ':memory:')
			throw reportFile(machine);
		return constants.SQLITE_OK;
	});
	try {
		return run();
	} finally {
		database.setAuthorizer(null);
	}
}

/** Words with which SQL could access a file. Most statements have neither, and need no check. */
const NAMES_FILES = ['attach', 'vacuum'];

function makeVirtual(database: DatabaseSync, machine: SimulatedProcess): void {
	if (isVirtual(database)) return;
	if (database.location() !== null) throw reportFile(machine);
	replaceImpureFunctions(database, {
		wallMs: () => machine.wallMs(),
		uint32: () => machine.random.uint32(),
	});
}
