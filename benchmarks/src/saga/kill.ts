import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { openScratch, type Scratch } from '../load/scratch.ts';
import { steps } from './trips.ts';

const SAGAS = 100;
const LIMIT_MS = 180_000;

/** The argument of `kill-process.ts`. */
export interface KillOptions extends Scratch {
	/** The URL of the system's module. */
	readonly system: string;
	readonly sagas: number;
	/** The number of the step in which the process kills itself and its servers. */
	readonly lastStep?: number;
}

export interface KillCounts {
	/** The sagas that had no response at the kill. */
	readonly interrupted: number;
	/** The sagas without the correct response after the restart. */
	readonly lost: number;
	/** The steps whose code ran a second time. */
	readonly repeatedSteps: number;
}

/** Kills a system halfway through 100 sagas, starts it again, and asks for the same sagas. */
export async function killSagas(system: string, onPostgres: boolean): Promise<KillCounts> {
	await using opened = new AsyncDisposableStack();
	const { scratch } = await openScratch(opened, onPostgres);
	const options = { ...scratch, system, sagas: SAGAS };
	const allSteps = SAGAS * steps.length;
	const before = await runProcess({ ...options, lastStep: allSteps / 2 });
	assert.equal(before.signal, 'SIGKILL');
	const after = await runProcess(options);
	return {
		interrupted: SAGAS - before.responses,
		lost: SAGAS - after.responses,
		repeatedSteps: before.steps + after.steps - allSteps,
	};
}

async function runProcess(options: KillOptions) {
	const child = fork(new URL('./kill-process.ts', import.meta.url), [JSON.stringify(options)], {
		// In its own process group, which is killed as a whole.
		detached: true,
		stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
		timeout: LIMIT_MS,
	});
	assert.ok(child.stdout);
	const [output, [, signal]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
	const count = (word: string): number => output.split('\n').filter((line) => line === word).length;
	return { signal, steps: count('step'), responses: count('response') };
}
