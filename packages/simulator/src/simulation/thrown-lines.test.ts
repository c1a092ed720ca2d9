// Errors outside of handlers have no run whose story would name their line.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { contract } from 'flotilla';
import type { Scenario } from '../scenario/scenario.ts';
import { simulate } from './simulate.ts';

// Files count as those of an app if they are outside of `src`, and named `testing-*`.
const root = mkdtempSync(join(import.meta.dirname, '../../.app-'));
after(() => rmSync(root, { recursive: true }));
let apps = 0;

/** @param setup The body of the function that creates the service, in line 3. */
async function failureOf(setup: string, scenario: Scenario = async () => {}) {
	const path = join(root, `testing-${++apps}.ts`);
	const app = `import { app, contract, service } from 'flotilla';
		const queries = { get() {} };
		const setUp = () => { ${setup} };
		export default app('a', [service(contract('a', { version: 1, queries: { get: {} } }), setUp)]);`;
	writeFileSync(path, app);
	const options = { seed: 1, instances: 2, faults: 'none', settleMs: 2_000 } as const;
	const [failure] = (await simulate(pathToFileURL(path).href, options, scenario)).failures;
	assert.ok(failure);
	return failure;
}

test('an error in the function of a service has its line, and is described once', async () => {
	const { message, place } = await failureOf("JSON.parse('x'); return { queries };");
	assert.match(place ?? '', /testing-\d+\.ts:3$/);
	assert.match(message, /^a-1, a-2 \(.*not valid JSON\) did not start\n +thrown .*JSON\.parse/);
});

test('an error in the start of a service has its line', async () => {
	const { place } = await failureOf("return { queries, start() { JSON.parse('x'); } };");
	assert.match(place ?? '', /testing-\d+\.ts:3$/);
});

test('a start that throws no error has no line, and one that never ends has that of its service', async () => {
	const thrown = await failureOf("throw 'no';");
	assert.deepEqual([thrown.message, thrown.place], ['a-1, a-2 (no) did not start', undefined]);
	const hung = await failureOf('return { queries, start: () => new Promise(() => {}) };');
	assert.match(hung.message, /a-1, a-2.* did not start\nThe `start` of a has not returned/);
	assert.match(hung.message, /defined .*service\(contract\('a'/);
});

test('a failed assertion of a scenario has its line', async () => {
	const { message } = await failureOf('return { queries };', async (world) => {
		await world.sleep(1);
		assert.equal(world.seed, 2);
	});
	assert.match(message, /thrown .*thrown-lines\.test\.ts:\d+ +assert\.equal\(world\.seed, 2\)/);
});

test('a rejected call has the line of the scenario that has made it', async () => {
	const Api = contract('a', { version: 1, queries: { get: {} } });
	const hanging = 'return { queries: { get: () => new Promise(() => {}) } };';
	const { message } = await failureOf(hanging, async (world) => {
		await world.client(Api).get(undefined, { timeoutMs: 100 });
	});
	assert.match(message, /thrown .*thrown-lines\.test\.ts:\d+ +await world\.client\(Api\)\.get/);
});
