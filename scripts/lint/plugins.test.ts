// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the samples are source code
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Lints the samples with the plugins of biome.json, one statement a line; returns `path:line` of each finding. */
function lint(files: Readonly<Record<string, readonly string[]>>): string[] {
	const directory = mkdtempSync(join(tmpdir(), 'flotilla-lint-'));
	try {
		const { plugins } = JSON.parse(readFileSync(join(root, 'biome.json'), 'utf8'));
		const placed = plugins.map((plugin: { path: string }) => ({
			...plugin,
			path: join(root, plugin.path),
		}));
		const config = { plugins: placed, linter: { rules: { preset: 'none' } } };
		writeFileSync(join(directory, 'biome.json'), JSON.stringify(config));
		for (const [path, lines] of Object.entries(files)) {
			mkdirSync(dirname(join(directory, path)), { recursive: true });
			writeFileSync(join(directory, path), lines.join('\n'));
		}
		const { stdout, error } = spawnSync(
			join(root, 'node_modules/.bin/biome'),
			['lint', '--reporter=github', '--max-diagnostics=none', '.'],
			{ cwd: directory, encoding: 'utf8' },
		);
		assert.equal(error, undefined);
		const found = stdout.matchAll(/file=(?<path>[^,]*),line=(?<line>\d+)/g);
		return [...found].map(
			({ groups }) => `${groups?.path?.split(`${directory}/`).at(-1)}:${groups?.line}`,
		);
	} finally {
		rmSync(directory, { recursive: true, force: true });
	}
}

const AMBIENT = [
	'Date.now();',
	'new Date();',
	'new Date;',
	'Date();',
	'Temporal.Now.instant();',
	'globalThis.Date.now();',
	'performance.now();',
	'setTimeout(f, 1);',
	'const later = setTimeout;',
	'setInterval(f, 1);',
	'setImmediate(f);',
	'AbortSignal.timeout(5);',
	'Math.random();',
	'crypto.randomUUID();',
	'crypto.getRandomValues(a);',
	"fetch('x');",
	'process.env.HOME;',
	"console.log('x');",
	'`${Date.now()}`;',
	"import { readFile } from 'node:fs/promises';",
	"import process from 'node:process';",
	"const net = await import('node:net');",
];

const THROUGH_THE_HOST = [
	'host.clock.wallMs();',
	'new Date(ms).toISOString();',
	'let at: Date;',
	'host.clock.setTimer(5, f);',
	'this.fetch(x); host.http.fetch(x);',
	'reprocess.env; span.process.id;',
	'// Date.now() here would break the simulator',
	"fail('use Math.random()');",
	"import { AsyncLocalStorage } from 'node:async_hooks';",
];

const linesOf = (path: string, lines: readonly string[]): string[] =>
	lines.map((_, index) => `${path}:${index + 1}`);

test('the platform may not read clocks, chance or the world, but for the adapters', () => {
	const path = 'packages/flotilla/src/call/a.ts';
	const found = lint({
		[path]: AMBIENT,
		'packages/flotilla/src/call/b.ts': THROUGH_THE_HOST,
		'packages/flotilla/src/call/a.test.ts': AMBIENT,
		'packages/flotilla/src/node/a.ts': AMBIENT,
		'packages/flotilla/src/client/web.ts': AMBIENT,
		'packages/engines/postgres/src/a.ts': AMBIENT,
		'packages/gateway/src/a.ts': AMBIENT,
	});
	assert.deepEqual([...new Set(found)], linesOf(path, AMBIENT));
});

test('a test that keeps others from running, or is skipped without a reason, is found', () => {
	const bad = [
		"test.only('x', f);",
		"test('x', { only: true }, f);",
		"test('x', { skip: true }, f);",
		"describe.skip('x', f);",
		't.skip();',
	];
	const good = [
		"test('x', { skip: 'no engine' }, f);",
		"test('x', { skip: url ? false : 'no engine' }, f);",
		"t.skip('no engine');",
		"log('test.only');",
	];
	const found = lint({ 'a.test.ts': bad, 'b.test.ts': good, 'c.ts': bad });
	assert.deepEqual([...new Set(found)], linesOf('a.test.ts', bad));
});

test("the packages may not split data with Node's readers of lines", () => {
	const bad = ['createInterface(stream);', 'file.readLines();'];
	const path = 'packages/server/src/a.ts';
	const found = lint({ [path]: bad, 'packages/server/src/a.test.ts': bad });
	assert.deepEqual([...new Set(found)], linesOf(path, bad));
});
