import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { simulate } from './simulate.ts';

const source = `
	import { app, contract, service } from 'flotilla';
	const implement = () => {
		const error = new Error('stored');
		console.log(error.stack, new Function('return new Error().stack')());
		setTimeout(() => { throw error; }, 5_000);
		return { queries: { get: () => {} } };
	};
	export default app('moved', [service(contract('one', { version: 1, queries: { get: {} } }), {}, implement)]);`;

async function runInNewDirectory(t: TestContext, forMs: number) {
	// Stacks leave out the files in `src` of the simulator.
	const directory = mkdtempSync(join(import.meta.dirname, '../../.app-'));
	t.after(() => rmSync(directory, { recursive: true }));
	mkdirSync(join(directory, 'src'));
	writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
	const file = pathToFileURL(join(directory, 'src/app.js'));
	writeFileSync(file, source);
	const options = { seed: 1, instances: 1, faults: 'none', entries: 1_000 } as const;
	return { file, ...(await simulate(file.href, options, (world) => world.sleep(forMs))) };
}

test('a run that uses a stack is the same in another directory', async (t) => {
	const [one, other] = [await runInNewDirectory(t, 1), await runInNewDirectory(t, 1)];
	assert.deepEqual(one.failures, []);
	assert.equal(other.traceHash, one.traceHash);
	const stack = one.entries.find(({ text }) => text.includes('Error: stored'))?.text ?? '';
	assert.match(stack, /\(src\/app\.js:4:17\)/);
	assert.doesNotMatch(stack, /file:/, 'the platform may be elsewhere too');
});

test('a failure has whole paths, even if the process has read the stack', async (t) => {
	const { file, failures } = await runInNewDirectory(t, 10_000);
	assert.ok(JSON.stringify(failures).includes(`${file.href}:4:17`), JSON.stringify(failures));
});
