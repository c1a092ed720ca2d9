import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { contract } from 'flotilla';
import { simulate } from './simulate.ts';

// Outside of `src`, where the loader would take the files for those of the platform.
const root = mkdtempSync(join(import.meta.dirname, '../../.app-'));
after(() => rmSync(root, { recursive: true }));
let apps = 0;

const Lazy = contract('lazy', { version: 1, queries: { load: {} } });

/** @param members Those of the service, in the third line of `app.ts`. */
function appWith(files: Readonly<Record<string, string>>, members: string) {
	const directory = join(root, String(++apps));
	const app = `import { app, contract, service } from 'flotilla';
		const Lazy = contract('lazy', { version: 1, queries: { load: {} } });
		export default app('lazy', [service(Lazy, () => ({ queries: { load() {} }, ${members} }))]);`;
	for (const [name, text] of Object.entries({ ...files, 'app.ts': app })) {
		mkdirSync(dirname(join(directory, name)), { recursive: true });
		writeFileSync(join(directory, name), text);
	}
	const url = pathToFileURL(join(directory, 'app.ts')).href;
	return () =>
		simulate(url, { seed: 1, instances: 1, faults: 'none' }, async (world) => {
			await world.client(Lazy).load();
		});
}

const handler = (body: string): string => `queries: { async load() { ${body}; } }`;
const importing = handler("await import('./m.ts')");
const unclosed = { 'm.ts': '\nexport const v = (1;' };

const broken = {
	'a syntax error': [unclosed, importing, /m\.ts:2: SyntaxError.*Correct the syntax/s],
	'a name that is declared twice': [
		{ 'm.ts': 'export let v = 1;\nlet v = 2;' },
		importing,
		/m\.ts:2: SyntaxError.*Correct the syntax/s,
	],
	'a missing export': [
		{ 'm.ts': "import { none } from './n.ts'; none();", 'n.ts': 'export {};' },
		importing,
		/m\.ts:1: SyntaxError.*Correct the name/s,
	],
	'a missing file': [{}, importing, /app\.ts:3: .*m\.ts.*Correct the import/s],
	'a missing file with a computed name': [
		{},
		handler("await import(['.', 'm.ts'].join('/'))"),
		/app\.ts:3: .*m\.ts.*Correct the import/s,
	],
	'an import that nothing awaits': [unclosed, handler("void import('./m.ts')"), /m\.ts:2: /],
	'an import at the start': [unclosed, "async start() { await import('./m.ts'); }", /m\.ts:2: /],
} as const;

for (const [name, [files, members, expected]] of Object.entries(broken)) {
	test(`a dynamic import fails with the place and no stack: ${name}`, async () => {
		const run = appWith(files, members);
		for (const { failures } of [await run(), await run()]) {
			assert.match(failures[0]?.message ?? '', expected);
			assert.doesNotMatch(failures[0]?.message ?? '', /\n +at /);
		}
	});
}

test('a syntax error in the data of a handler is no failure of an import', async () => {
	const { failures } = await appWith({}, handler("await new Response('{').json()"))();
	assert.doesNotMatch(failures[0]?.message ?? '', /Correct the/);
});

const reading =
	"import { readFileSync } from 'node:fs'; export const read = () => readFileSync(import.meta.filename);";

const readers = {
	'a module': { 'm.ts': `${reading} read();` },
	'an ES package': {
		'm.ts': "import 'reads/index.mjs';",
		'node_modules/reads/index.mjs': `${reading} read();`,
	},
	'a CommonJS package': {
		'm.ts': "import 'reads/index.cjs';",
		'node_modules/reads/index.cjs': "require('node:fs').readFileSync(__filename);",
	},
};

for (const [name, files] of Object.entries(readers)) {
	test(`${name} may read a file while a handler imports it, with the same trace in each run`, async () => {
		const run = appWith(files, importing);
		const [first, second] = [await run(), await run()];
		assert.deepEqual([...first.failures, ...second.failures], []);
		assert.equal(second.traceHash, first.traceHash);
	});
}

test('a read of the handler is an escape, also during and after its import', async () => {
	for (const body of [
		"(await import('./m.ts')).read()",
		"const loading = import('./m.ts'); process.getBuiltinModule('node:fs').existsSync('.'); await loading",
	]) {
		const { failures } = await appWith({ 'm.ts': reading }, handler(body))();
		assert.match(failures[0]?.message ?? '', /FLOTILLA_SIM_ESCAPE: lazy-1 used node:fs/);
	}
});

test('the escape of a package names its line, also when a later run gets the same error', async () => {
	const run = appWith(
		{
			'm.ts': "import 'opens/index.mjs';",
			'node_modules/opens/index.mjs':
				"import fs from 'node:fs';\nfs.openSync(import.meta.filename);",
		},
		importing,
	);
	for (const { failures } of [await run(), await run()])
		assert.match(failures[0]?.message ?? '', /openSync.*opens\/index\.mjs:2:/s);
});
