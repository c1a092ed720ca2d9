import { format } from 'node:util';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import { reject, rejectMember, reportEscape } from './escape.ts';
import type { Callable, Patches } from './patch.ts';
import { currentRun, inside } from './run.ts';
import { framesOfCaller } from './stacks.ts';

export const HOME = '/home/service';

/** The replaced properties of `process` and `node:os`. */
const PROCESS: Readonly<Record<string, unknown>> = {
	memoryUsage: { rss: 0, heapTotal: 0, heapUsed: 0, external: 0, arrayBuffers: 0 },
	cpuUsage: { user: 0, system: 0 },
	threadCpuUsage: { user: 0, system: 0 },
	resourceUsage: {},
	availableMemory: 8 * 2 ** 30,
	constrainedMemory: 8 * 2 ** 30,
	cwd: '/',
	getuid: 1_000,
	geteuid: 1_000,
	getgid: 1_000,
	getegid: 1_000,
	getgroups: [1_000],
	getActiveResourcesInfo: [],
	_getActiveHandles: [],
	_getActiveRequests: [],
};
const MACHINE: Readonly<Record<string, unknown>> = {
	availableParallelism: 1,
	cpus: [],
	freemem: 4 * 2 ** 30,
	totalmem: 8 * 2 ** 30,
	loadavg: [0, 0, 0],
	networkInterfaces: {},
	homedir: HOME,
	tmpdir: '/tmp',
	userInfo: {
		uid: 1_000,
		gid: 1_000,
		username: 'service',
		homedir: HOME,
		shell: null,
	},
	release: '6.0.0',
	version: '#1',
	machine: 'x86_64',
	getPriority: 0,
};

/** Properties that are not functions: how `process` was started, and the machine in `navigator`. */
const STARTED: Readonly<Record<string, unknown>> = {
	argv: ['/usr/bin/node', '/service'],
	execArgv: [],
	argv0: 'node',
	execPath: '/usr/bin/node',
	title: 'node',
};
const NAVIGATOR: Readonly<Record<string, unknown>> = {
	hardwareConcurrency: 1,
	language: 'en-US',
	languages: ['en-US'],
	platform: 'linux',
};

/** The lowest process id. Lower ones belong to the operating system. */
const FIRST_PID = 1_000;

const ENDING = [
	'exit',
	'abort',
	'kill',
	'reallyExit',
	'execve',
	'chdir',
	'umask',
	'setuid',
	'setgid',
	'dlopen',
	'binding',
	'openStdin',
];
const LISTENING = [
	'on',
	'once',
	'addListener',
	'prependListener',
	'prependOnceListener',
	'off',
	'removeListener',
	'removeAllListeners',
];

const CONFIGURE = 'A service ends and starts with its machine: leave it to the platform.';
const SIGNALS = 'The platform hears signals; errors reach its log.';
const TERMINAL = 'A service has no terminal: it is asked through its contract.';
export const SETTINGS = 'Pass settings as arguments: the environment is the same for all machines.';

/** Patches `process` and `node:os`. */
export function patchProcessInfo(patches: Patches, os: Readonly<Record<string, unknown>>): void {
	pin(patches, process, PROCESS);
	pin(patches, os, MACHINE);
	patches.virtual(process.memoryUsage, 'rss', () => 0);
	patches.virtual(os, 'hostname', ({ machine }) => machine);
	patches.virtual(os, 'uptime', (machine) => machine.monotonicMs() / 1_000);
	patches.getter(process, 'pid', ({ incarnation }) => FIRST_PID + incarnation);
	patches.getter(process, 'ppid', () => 1);
	for (const [target, values] of [
		[process, STARTED],
		[Navigator.prototype, NAVIGATOR],
	] as const) {
		for (const [name, value] of Object.entries(values)) patches.getter(target, name, () => value);
	}
	reject(patches, os, 'setPriority', 'node:os setPriority', CONFIGURE);
	for (const name of ['getReport', 'writeReport']) {
		reject(patches, process.report, name, `process.report.${name}`, SIGNALS);
	}
	for (const name of ENDING) reject(patches, process, name, `process.${name}`, CONFIGURE);
	for (const name of LISTENING) reject(patches, process, name, `process.${name}`, SIGNALS);
	rejectCapture(patches);
	patchWarnings(patches);
	rejectMember(patches, process, 'stdin', 'process.stdin', TERMINAL);
	patches.value(process, 'env', guarded(process.env));
}

/**
 * Rejects `process.setUncaughtExceptionCaptureCallback`, with which a service could hide uncaught
 * errors. Node itself calls it for domains.
 */
function rejectCapture(patches: Patches): void {
	const name = 'setUncaughtExceptionCaptureCallback';
	patches.virtual(process, name, (machine, _, original) => {
		if (isCalledByNode()) return original();
		throw reportEscape(machine, `process.${name}`, SIGNALS);
	});
}

/**
 * Sends warnings of processes to their console. Drops Node's own warnings: they appear only once in
 * a thread, so they would depend on earlier runs.
 */
function patchWarnings(patches: Patches): void {
	patches.virtual(process, 'emitWarning', (machine, [warning]) => {
		if (!isCalledByNode()) write(machine, 'warning', String(warning));
	});
}

function isCalledByNode(): boolean {
	return framesOfCaller()[0]?.includes('node:') === true;
}

function pin(patches: Patches, target: object, values: Readonly<Record<string, unknown>>): void {
	for (const [name, value] of Object.entries(values)) {
		patches.virtual(target, name, () => structuredClone(value));
	}
}

/** Makes the environment variables read-only for code of processes. */
function guarded(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
	const check = (name: string | symbol): void => {
		const machine = inside();
		if (machine !== undefined)
			throw reportEscape(machine, `process.env.${String(name)} =`, SETTINGS);
	};
	return new Proxy(env, {
		set(target, name, value) {
			check(name);
			return Reflect.set(target, name, value);
		},
		defineProperty(target, name, descriptor) {
			check(name);
			return Reflect.defineProperty(target, name, descriptor);
		},
		deleteProperty(target, name) {
			check(name);
			return Reflect.deleteProperty(target, name);
		},
	});
}

/** Patches `console` and the standard streams: the output of processes belongs to the run. */
export function patchConsole(patches: Patches): void {
	for (const [name, method] of Object.entries(console)) {
		if (typeof method !== 'function' || name === 'Console') continue;
		patches.virtual(console, name, (machine, args) => {
			if (name === 'assert' && args.shift()) return undefined;
			return write(machine, name, format(...args));
		});
	}
	for (const name of ['stdout', 'stderr'] as const) {
		patches.virtual(process[name], 'write', (machine, [chunk, ...rest]) => {
			const text = typeof chunk === 'string' ? chunk : Buffer.from(chunk as Uint8Array).toString();
			write(machine, name, text);
			const written = rest.find((one) => typeof one === 'function') as Callable | undefined;
			if (written !== undefined) process.nextTick(written);
			return true;
		});
	}
}

function write({ machine }: SimulatedProcess, method: string, text: string): void {
	const { kernel, onConsole } = currentRun();
	onConsole({ machine, method, text, atMs: kernel.nowMs });
}
