import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client, Contract } from 'flotilla';
import { type RunOptions, run } from 'flotilla/run';
import { until } from '../../telemetry/testing-telemetry.ts';
import app from './app.ts';
import { Coordinator, Nest } from './contracts.ts';
import { expected, scriptsOf } from './scripts.ts';

export interface World {
	client<C extends Contract>(contract: C): Client<C>;
}

const CALLERS = 8;

/**
 * Runs random scripts concurrently, every tenth as a prepared transaction, and compares their results with the model. Returns
 * a check of their effects, which passes once events, jobs and sagas have been processed.
 */
export async function runScripts(world: World, count: number): Promise<() => Promise<void>> {
	const scripts = await scriptsOf(7, count);
	const queue = scripts.entries();
	const caller = async (): Promise<void> => {
		for (const [index, script] of queue) {
			const client = index % 10 === 9 ? world.client(Coordinator) : world.client(Nest);
			const json = JSON.stringify(script);
			const { ok } = await client.try.run({ json });
			assert.equal(ok, expected(script) !== undefined, json);
		}
	};
	await Promise.all(Array.from({ length: CALLERS }, caller));
	const numbers = scripts.flatMap((script) => expected(script) ?? []);
	return async () => assert.deepEqual(await world.client(Nest).numbers(), numbers);
}

/** Does the same in this process. */
export async function checkOn(
	options: Pick<RunOptions, 'databases'>,
	count: number,
): Promise<void> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'savepoints-'));
	await using fleet = await run(app, { dataDir: directory.path, ...options, logLevel: 'error' });
	const check = await runScripts(fleet, count);
	await until(() =>
		check().then(
			() => true,
			() => false,
		),
	).catch(check);
}
