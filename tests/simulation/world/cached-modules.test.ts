import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const loader = import.meta.resolve('../../../packages/simulator/src/modules/incarnation.ts');

/** Node loads the first incarnation. The others are compiled. */
const main = `
import { createRequire } from 'node:module';
import { loadApp } from '${loader}';
const numbers = [];
for (const incarnation of [1, 2, 3])
	numbers.push((await loadApp(import.meta.resolve('./app.mjs'), incarnation)).number);
const hasParsed = Object.keys(createRequire(import.meta.url).cache).some((path) => path.includes('eslint-scope'));
console.log(JSON.stringify({ numbers, hasParsed }));
`;

test('a further command parses no module of an unchanged app, and notices each change', (t) => {
	const parent = fileURLToPath(new URL('../../../.flotilla/', import.meta.url));
	mkdirSync(parent, { recursive: true });
	const cwd = mkdtempSync(join(parent, 'cached-modules-'));
	t.after(() => rmSync(cwd, { recursive: true }));
	const runWith = (files: Readonly<Record<string, string>>): unknown => {
		for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
		const env = { ...process.env, NODE_COMPILE_CACHE: join(cwd, 'cache') };
		const args = ['--conditions=flotilla-src', 'main.mjs'];
		return JSON.parse(execFileSync(process.execPath, args, { cwd, env, encoding: 'utf8' }));
	};
	const app = "import { next } from './counter.mjs'; export let number = next()";
	const files = { 'main.mjs': main, 'app.mjs': app, 'counter.mjs': 'export const next = () => 0;' };
	assert.deepEqual(runWith(files), { numbers: [0, 0, 0], hasParsed: true });
	assert.deepEqual(runWith({}), { numbers: [0, 0, 0], hasParsed: false });
	assert.deepEqual(
		runWith({ 'counter.mjs': 'let count = 0; export const next = () => ++count;' }),
		{ numbers: [1, 1, 1], hasParsed: true },
		'processes no longer share an import that has gained state',
	);
	assert.deepEqual(runWith({ 'app.mjs': `${app} + 1` }), { numbers: [2, 2, 2], hasParsed: true });
});
