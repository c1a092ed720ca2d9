import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { loadIncarnation, uninstallIncarnations } from './incarnation.ts';
import type { LoadOptions } from './load-options.ts';

const stateless = {
	'a contract': `export const A = contract('a', { version: 1, queries: { get: { output: z.int() } } });`,
	'a default that is a constant': 'const size = 20; export const A = z.int().default(size);',
	'a function with locals': `export const A = z.array(z.int()).refine((all) => {
		let sum = 0;
		for (const one of all) sum += one;
		return sum < new Set(all).size;
	});`,
	'frozen fields': 'export const fields = Object.freeze({ id: z.string() });',
	'a list that only its declarations use': `const all = ['a']; export const A = z.enum(all);`,
	'frozen data that closures have computed':
		'export const all = Object.freeze([1].flatMap((row) => [2].map((seat) => Object.freeze({ row, seat }))));',
	'an import of declarations': `import { Id } from './id.ts'; export const A = z.object({ Id });`,
};

const stateful = {
	'a variable': 'let last = 0; export const next = () => ++last;',
	'an exported map': 'export const cache = new Map();',
	'an exported object': 'export default { count: 0 };',
	'a list in a frozen object': 'export const state = Object.freeze({ seen: [] });',
	'a list behind a function': 'const seen = []; export const add = (id) => seen.push(id);',
	'a list behind a schema':
		'const seen = []; export const A = z.int().refine((n) => seen.push(n));',
	'a closure': 'const counter = (last) => () => ++last; export const next = counter(0);',
	'a closure in frozen data':
		'const seen = []; export default Object.freeze([() => seen.push(1)]);',
	'a closure as a getter':
		'const seen = []; export default Object.freeze({ get next() { return seen.push(1); } });',
	'a random number in frozen data':
		'export default Object.freeze([1].map((a) => [2].map(() => a * Math.random()).join()));',
	'a bound list': 'export const add = [].push.bind([]);',
	'a generator':
		'function* all() { yield 1; } const ids = all(); export const next = () => ids.next();',
	'a property of a function':
		'export function next() { return (next.last = (next.last ?? 0) + 1); }',
	'an assigned property': 'export function mark() { Object.assign(mark, { isMarked: true }); }',
	'a reassigned function': 'export function first() { first = () => false; return true; }',
	'a class': 'export default class { static count = 0; }',
	'a default that callers share': 'export const A = z.any().default({ tags: [] });',
	'a pattern with a position': 'const word = /a/g; export const has = (text) => word.test(text);',
	'the time of its start': 'export const startedMs = Date.now();',
	'a random number': 'export const id = Math.random();',
	'a global': 'export const cache = () => globalThis.cache;',
	'a call of Node': `import { randomUUID } from 'node:crypto'; export const id = randomUUID();`,
	'an import of state': `export { next } from './counter.ts';`,
	'a later import': `export const load = () => import('./counter.ts');`,
};

let directory: string;
let lastIncarnation = 2_000_000;

before(async () => {
	directory = await mkdtemp(join(tmpdir(), 'flotilla-shared-'));
	await mkdir(join(directory, 'node_modules'));
	for (const name of ['zod', 'flotilla']) {
		const installed = new URL(`../../../../node_modules/${name}`, import.meta.url);
		await symlink(fileURLToPath(installed), join(directory, 'node_modules', name));
	}
	await writeFile(join(directory, 'package.json'), '{ "type": "module" }');
	await write('id.ts', 'export const Id = z.string();');
	await write('counter.ts', stateful['a variable']);
});

after(async () => {
	uninstallIncarnations();
	await rm(directory, { recursive: true });
});

const imports = `import { contract } from 'flotilla'; import { z } from 'zod';`;

async function write(name: string, source: string): Promise<string> {
	await writeFile(join(directory, name), `${imports}\n${source}`);
	return pathToFileURL(join(directory, name)).href;
}

/** Loads a module as a run does: once to inspect the app, then for two processes. */
async function isShared(url: string, options: LoadOptions = {}): Promise<boolean> {
	const load = () => loadIncarnation(url, ++lastIncarnation, options);
	await load();
	const [one, other] = [await load(), await load()];
	return one === other;
}

for (const [what, source] of Object.entries(stateless)) {
	test(`incarnations share a module with ${what}`, async () => {
		assert.equal(await isShared(await write(`${what}.ts`, source)), true);
	});
}

for (const [what, source] of Object.entries(stateful)) {
	test(`each incarnation has its own copy of a module with ${what}`, async () => {
		assert.equal(await isShared(await write(`${what}.ts`, source)), false);
	});
}

test('a replacement reaches the modules that import it, although earlier runs shared them', async () => {
	const inner = await write('inner.ts', 'export const size = 1;');
	const outer = await write('outer.ts', `export { size } from './inner.ts';`);
	assert.equal(await isShared(outer), true);
	const replacements = new Map([[inner, 'export const size = 2;']]);
	assert.equal((await loadIncarnation(outer, ++lastIncarnation, { replacements })).size, 2);
	assert.equal((await loadIncarnation(outer, ++lastIncarnation)).size, 1);
});

test('an incarnation with its own platform shares no contract', async () => {
	const url = await write('contract.ts', stateless['a contract']);
	assert.equal(await isShared(url, { ownPlatform: true }), false);
});
