import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { nodeHost } from '../node/node-host.ts';
import { platformStates } from './states.ts';

test('the real world counts no states', () => {
	assert.equal(nodeHost().onState, undefined);
});

test('every state is named after its part of the platform, and described by a sentence', () => {
	for (const [name, { description }] of Object.entries(platformStates)) {
		assert.match(name, /^[a-z]+\.[a-z-]+$/);
		assert.match(description, /^[A-Z`][^.]*(?:\.\w[^.]*)*\.$/);
	}
});

test('a state follows only one that depends on the app', () => {
	for (const [name, { after }] of Object.entries(platformStates)) {
		if (after !== undefined) assert.equal(platformStates[after].after, undefined, name);
	}
});

test('the platform reports every state somewhere', () => {
	const sources = join(import.meta.dirname, '..');
	const calls = globSync('**/*.ts', { cwd: sources })
		.filter((file) => !file.endsWith('.test.ts'))
		.flatMap((file) => readFileSync(join(sources, file), 'utf8').match(/onState(?:\?\.)?\([^;]+/g))
		.join();
	const unreported = Object.keys(platformStates).filter((name) => !calls.includes(`'${name}'`));
	assert.deepEqual(unreported, []);
});
