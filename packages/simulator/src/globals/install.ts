import { syncBuiltinESMExports } from 'node:module';
// Its first import reads all properties of `process`, including the standard streams, which
// simulated code must not do.
import 'node:process';
import { patchBlobs } from './blobs.ts';
import { patchCollected } from './collected.ts';
import { patchDate } from './date.ts';
import { patchElapsed, patchProcessClock } from './elapsed.ts';
import { patchExit } from './exit.ts';
import { forbid } from './forbidden.ts';
import { patchGlobalObject } from './global-object.ts';
import { patchHomeFiles } from './home-files.ts';
import { patchFetch } from './http/fetch.ts';
import { patchNodeClient } from './http/node-client.ts';
import { patchUndici } from './http/undici.ts';
import { patchLocale } from './locale.ts';
import { Patches } from './patch.ts';
import { patchConsole, patchProcessInfo } from './process-info.ts';
import { patchRandomness } from './randomness.ts';
import { patchSourceFiles } from './source-files.ts';
import { patchStacks } from './stacks.ts';
import { patchNextTick } from './ticks.ts';
import { patchTimers } from './timers.ts';
import { patchTimerPromises } from './timers-promises.ts';
import { patchSubtle } from './web-crypto/subtle.ts';

let installed: (() => void) | undefined;

/**
 * Patches the globals of this thread: code of simulated processes gets virtual time, seeded
 * randomness and errors for forbidden calls, all other code gets the originals. Calling it again does nothing.
 *
 * Some code stays unpatched: functions that were copied before (`const wait = setTimeout`), which
 * `detectLeaks` reports; values that Node's modules export by name (`import { pid } from
 * 'node:process'`); and globals that code redefines by other ways than assignment. Those affect the
 * other processes of the run, but `rememberGlobals` restores them for the next run.
 *
 * @returns A function that removes the patches.
 * @throws {TypeError} This is a worker thread of a process whose time zone is not UTC.
 */
export function installGlobals(): () => void {
	installed ??= patchAll();
	return installed;
}

function patchAll(): () => void {
	const patches = new Patches();
	const undo = (): void => {
		patches.undo();
		syncBuiltinESMExports();
		installed = undefined;
	};
	try {
		// First, because it loads modules that change others: for example, node:domain changes
		// `process`.
		forbid(patches);
		// Before the next, so that a module can still read a project in a hidden directory.
		patchHomeFiles(patches);
		patchSourceFiles(patches);
		patchFetch(patches);
		patchNodeClient(patches);
		patchUndici(patches);
		patchBlobs(patches);
		patchDate(patches);
		patchLocale(patches);
		patchTimers(patches, builtin('node:timers'));
		patchTimerPromises(patches, builtin('node:timers/promises'));
		patchNextTick(patches);
		patchElapsed(patches, builtin('node:perf_hooks'));
		patchProcessClock(patches);
		patchRandomness(patches, builtin('node:crypto'));
		patchSubtle(patches);
		patchExit(patches);
		patchProcessInfo(patches, builtin('node:os'));
		patchConsole(patches);
		patchCollected(patches);
		patchStacks(patches);
		patchGlobalObject(patches);
	} catch (error) {
		undo();
		throw error;
	}
	syncBuiltinESMExports();
	return undo;
}

/** Returns the object behind `require`, from which the named exports of the module are updated. */
function builtin(name: string): Readonly<Record<string, unknown>> {
	return process.getBuiltinModule(name) as unknown as Readonly<Record<string, unknown>>;
}
