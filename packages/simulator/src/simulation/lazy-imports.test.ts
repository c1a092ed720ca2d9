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
