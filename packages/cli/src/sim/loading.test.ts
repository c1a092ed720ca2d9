import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { ended, inDirectory, simulationOf, startWith } from './testing-command.ts';

/** Writes the URLs of the modules that each thread loads to a separate file. */
const COUNTER = `
import { appendFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { isMainThread } from 'node:worker_threads';
const file = new URL(isMainThread ? 'main.txt' : 'worker.txt', import.meta.url);
registerHooks({
	load(url, context, next) {
		if (url.startsWith('file:')) appendFileSync(file, url + '\\n');
		return next(url, context);
	},
});
`;

test('only the worker threads of `flotilla sim` load the runtime, and none loads the consensus protocols', async (t) => {
	await inDirectory({ 'a.sim.ts': simulationOf('a'), 'count.mjs': COUNTER }, async (cwd) => {
		const variables = { NODE_OPTIONS: `--import ${pathToFileURL(join(cwd, 'count.mjs'))}` };
		const { code, stderr } = await ended(startWith({ cwd, variables }, 'sim', '--seed', '1'));
		assert.equal(code, 0, stderr);
		const loadedBy = (thread: string) =>
			readFileSync(join(cwd, `${thread}.txt`), 'utf8')
				.trim()
				.split('\n');
		const [main, worker] = [loadedBy('main'), loadedBy('worker')];
		t.diagnostic(`${main.length} modules in the main thread, ${worker.length} in the worker`);
		const isRuntime = (url: string) => /\/(?:running-fleet|simulated-world)\.ts$/.test(url);
		const isOfCores = (url: string) => /\/packages\/(?:protocols|checkers)\//.test(url);
		assert.equal(worker.filter(isRuntime).length, 2);
		assert.deepEqual(main.filter(isRuntime), []);
		assert.deepEqual([...main, ...worker].filter(isOfCores), []);
	});
});
