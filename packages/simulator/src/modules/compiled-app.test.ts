// Node's loader is the reference: each app must behave as it does there, whether it is compiled or not.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { loadApp, uninstallIncarnations } from './incarnation.ts';
import type { LoadOptions } from './load-options.ts';

/** The source of `app.ts`, which exports `probe`, and the other files. */
type Files = readonly [app: string, others?: Readonly<Record<string, string>>];

const counter = 'let count = 0; export const next = () => ++count;';
const live = 'export let value = 0; export const set = (to) => { value = to; };';
const livePackage = {
	'node_modules/live/package.json': '{ "type": "module", "exports": "./index.js" }',
	'node_modules/live/index.js': live,
};
const probeLive = 'export const probe = () => [1, 2].map((to) => (set(to), value));';
const place = `new Error().stack.split('\\n')[1]`;

const compiled: Readonly<Record<string, Files>> = {
	'state in a module that two others import': [
		`import { next } from './a.ts'; import { next as again } from './b.ts';
		export const probe = () => [next(), again()];`,
		{ 'a.ts': counter, 'b.ts': `export { next } from './a.ts';` },
	],
	'imports after their use, and for their effects': [
		`log.push('app'); export const probe = () => log;
		import './b.ts'; export * from './a.ts'; import { log } from './log.ts';`,
		{
			'log.ts': 'export const log = [];',
			'a.ts': `import { log } from './log.ts'; log.push('a');`,
			'b.ts': `import { log } from './log.ts'; log.push('b');`,
		},
	],
	'every kind of named export': [
		`import * as all from './a.ts';
		export const probe = () => [Object.entries(all).map(([name, one]) => [name, typeof one]), all[Symbol.toStringTag]];`,
		{
			'a.ts': `export const { a, b: [c = 1], ...d } = { b: [] }, e = ''; export class F {}
				export async function* g(h) { await h; } var i = 1; export { i as 'j k', i as __proto__ };
				export * as m from './b.ts'; export * from './b.ts'; export * from './c.ts'; export * from './pure.ts';`,
			'b.ts': 'export const e = [], twice = [], once = []; export default [];',
			'c.ts': `export const twice = []; export { once } from './b.ts';`,
			'pure.ts': 'export const pure = 1;',
		},
	],
	'every kind of default export': [
		`import a from './a.js'; import b from './b.js'; import c from './c.js'; import d from './d.js';
		export const probe = () => [a.name, b.name, c.name, d];`,
		{
			'a.js': 'export default function () {}\n[1].length',
			'b.js': 'named(); export default function named() {}',
			'c.js': 'export /* default */\ndefault class {}',
			'd.js': '#!/usr/bin/env node\nlet d = 1\nexport default (0, d)\nd++ // The end.',
		},
	],
	'no semicolons': [
		`let seen = [String(this)]\nimport 'node:util'\n[1].map((one) => seen.push(one))\nexport const probe = () => seen`,
	],
	'JSON, with and without an attribute': [
		`import a from './a.json' with { type: 'json' }; import { list } from './a.json';
		export const probe = () => [a.list.push(1), list.push(2)];`,
		{ 'a.json': '\uFEFF{ "list": [] }' },
	],
	'a variable that a package assigns': [
		`import { value, set } from 'live'; ${probeLive}`,
		livePackage,
	],
	'stacks of stripped and of transformed modules': [
		`import {\n Color, where } from './a.ts'; const top = ${place};
		export const probe = (): unknown => [Color, where(), top, ${place}, import.meta.filename];`,
		{ 'a.ts': `export enum Color { Red }\n\n\nexport const where = () => ${place};` },
	],
	'several lines that the transform joins into the first': [
		`export const probe = () =>\n${place}\n.trim()\n.trim()\n.trim();\nenum Color { Red }`,
	],
	'JavaScript that has a source map': [
		`export { probe } from './a.js';`,
		{
			'a.js': `\nexport const probe = () => ${place};\n//# sourceMappingURL=data:application/json;base64,e30=`,
		},
	],
	'a proxy around a namespace': [
		`import * as all from './a.ts';
		const traced = new Proxy(all, { get: (target, name) => () => target[name]() });
		export const probe = () => [Reflect.set(all, 'next', 1), traced.next()];`,
		{ 'a.ts': counter },
	],
};

const leftToNode: Readonly<Record<string, Files>> = {
	'an export that is assigned later': [
		`import { value, set } from './a.ts'; ${probeLive}`,
		{ 'a.ts': live },
	],
	'a re-export of a package': [
		`import { value, set } from './a.ts'; ${probeLive}`,
		{ 'a.ts': `export * from 'live';`, ...livePackage },
	],
	'an export of an import of a package': [
		`import { value, set } from './a.ts'; ${probeLive}`,
		{ 'a.ts': `import { value, set } from 'live'; export { value, set };`, ...livePackage },
	],
	'a cycle': [
		`export { probe } from './a.ts'; ${counter}`,
		{ 'a.ts': `import { next } from './app.ts'; export const probe = () => next();` },
	],
	'a top-level await': ['const one = await 1; export const probe = () => one;'],
	'a top-level for await': ['for await (const one of []); export const probe = () => 1;'],
	'a dynamic import': [
		`export const probe = async () => (await import('./a.ts')).next();`,
		{ 'a.ts': counter },
	],
	'state in import.meta': ['export const probe = () => (import.meta.list ??= []).push(1);'],
	'an assignment to import.meta': [`export const probe = () => (import.meta.filename += 'x');`],
	'a package that imports it by its URL': [
		`import { load } from 'live'; ${counter}
		export const probe = async () => (await load(import.meta.url)).next();`,
		{ ...livePackage, 'node_modules/live/index.js': 'export const load = (url) => import(url);' },
	],
	'a name that the conversion uses': ['const $µ = 1; export const probe = () => $µ;'],
};

const root = mkdtempSync(join(tmpdir(), 'flotilla-compiled-'));
let lastIncarnation = 3_000_000;

after(() => {
	uninstallIncarnations();
	rmSync(root, { recursive: true });
});

function write([app, others]: Files): string {
	const directory = mkdtempSync(join(root, 'app-'));
	const files = {
		'package.json': '{ "type": "module" }',
		'app.ts': `${app}\nexport const url = new URL('', import.meta.url).href;`,
		...others,
	};
	for (const [name, text] of Object.entries(files)) {
		mkdirSync(dirname(join(directory, name)), { recursive: true });
		writeFileSync(join(directory, name), text);
	}
	return pathToFileURL(join(directory, 'app.ts')).href;
}

async function probe(appUrl: string, options?: LoadOptions) {
	const { url, probe } = await loadApp(appUrl, ++lastIncarnation, options);
	return { url, result: await (probe as () => unknown)() };
}

for (const [name, files] of Object.entries({ ...compiled, ...leftToNode })) {
	const isCompiled = name in compiled;
	test(`an app with ${name} is ${isCompiled ? 'compiled once' : 'left to Node'}`, async () => {
		const url = write(files);
		const [ofNode, second, third] = [await probe(url), await probe(url), await probe(url)];
		assert.deepEqual([second.result, third.result], [ofNode.result, ofNode.result]);
		assert.equal(second.url === third.url, isCompiled);
	});
}

test('each set of replacements is compiled separately', async () => {
	const source = (text: string) => `let text = '${text}'; export const probe = () => text;`;
	const url = write([`export { probe } from './a.ts';`, { 'a.ts': source('disk') }]);
	for (const text of ['one', 'disk', 'two', 'one', 'disk', 'two']) {
		const replacements = new Map([[new URL('a.ts', url).href, source(text)]]);
		const { result } = await probe(url, text === 'disk' ? {} : { replacements });
		assert.equal(result, text);
	}
});
