import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { on } from 'node:events';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ended, flotilla, start } from '../../../packages/cli/src/sim/testing-command.ts';
import { PLACE_IN_STACK, projectFiles, writeFiles, writeProject } from './project.ts';
import { failures, styles } from './styles.ts';

const project = writeProject();
const cwd = project.path;
after(() => project[Symbol.dispose]());

/** Runs a script in the project, and returns the JSON that it prints. */
async function resultOf(script: string, env: NodeJS.ProcessEnv = {}) {
	writeFiles(cwd, { 'script.mjs': script });
	const args = ['--conditions=flotilla-src', 'script.mjs'];
	const child = spawn(process.execPath, args, { cwd, env: { ...process.env, ...env } });
	const { code, stdout, stderr } = await ended(child);
	assert.deepEqual({ code, stderr }, { code: 0, stderr: '' });
	return JSON.parse(stdout);
}

test('each style loads and each failure is explained', async (t) => {
	const modules = [
		...Object.keys(styles).map((name) => `./src/${name}`),
		...Object.keys(failures).map((name) => `./failures/${name}`),
	];
	const script = `import '@flotilla/loader/register';
			import { explainLoadFailure } from '@flotilla/loader';
			const results = {};
			for (const name of ${JSON.stringify(modules)}) {
				results[name] = await import(name).then((module) => module.default, explainLoadFailure);
			}
			console.log(JSON.stringify(results));`;
	const results = await resultOf(script);
	for (const name of Object.keys(styles)) {
		await t.test(name, () => assert.equal(results[`./src/${name}`], 'ok'));
	}
	for (const [name, [, explanation]] of Object.entries(failures)) {
		await t.test(`failure: ${name}`, () =>
			assert.match(results[`./failures/${name}`], explanation),
		);
	}
});

/** A command that serves the app until it is disposed of. */
function serving(child: ChildProcess) {
	const end = ended(child);
	const output = child.stdout && on(child.stdout, 'data', { close: ['end'] });
	child.stderr?.on('data', (text) => child.stdout?.emit('data', text));
	return {
		/** Waits for further output that matches. */
		async says(pattern: RegExp): Promise<string> {
			let text = '';
			while (!pattern.test(text)) {
				const next = await output?.next();
				assert.equal(next?.done, false, text);
				text += next?.value[0];
			}
			return pattern.exec(text)?.[0] ?? '';
		},
		async [Symbol.asyncDispose]() {
			child.kill();
			await end;
		},
	};
}

const ADDRESS = /http:\/\/[\w.]+:\d+(?=\D)/;

async function reportAt(url: string): Promise<string> {
	const response = await fetch(`${url}/v1/report`);
	const { wrong, stack, word } = (await response.json()) as Record<string, string>;
	assert.deepEqual(wrong, []);
	assert.match(stack ?? '', PLACE_IN_STACK);
	return word ?? '';
}

for (const command of ['run', 'up']) {
	test(`flotilla ${command} serves every style, and stacks name the line of the source`, async () => {
		await using app = serving(start(cwd, command, '--port', '0'));
		await reportAt(await app.says(ADDRESS));
	});
}

test('a build serves every style, and stacks name the line of the source', async () => {
	using out = mkdtempDisposableSync(join(tmpdir(), 'build '));
	const { code, stderr } = await flotilla(cwd, 'build', '--out', out.path);
	assert.equal(code, 0, stderr);
	const args = ['node_modules/flotilla/bin/flotilla.js', 'run'];
	await using app = serving(spawn(process.execPath, args, { cwd: out.path }));
	assert.equal(await reportAt(await app.says(ADDRESS)), 'on disk');
});

test('flotilla dev serves every style, and follows tsconfig.json and the files that an import missed', async () => {
	const base = 'config/base.json';
	await using dev = serving(start(cwd, 'dev'));
	try {
		const url = await dev.says(ADDRESS);
		assert.equal(await reportAt(url), 'on disk');
		const text = readFileSync(join(cwd, base), 'utf8');
		writeFiles(cwd, { [base]: text.replace('"stale"', '"@/word": ["src/later"], "stale"') });
		await dev.says(/flotilla\.config\.ts:2: .*Cannot find.*Waiting for a change/s);
		writeFiles(cwd, { 'src/later/index.ts': "export enum Word { Text = 'later' }" });
		await dev.says(/usual runs/);
		assert.equal(await reportAt(url), 'later');
	} finally {
		writeFiles(cwd, projectFiles);
	}
});

test('the files that decide what is loaded are published, so that flotilla dev watches them', async () => {
	const script = `import '@flotilla/loader/register';
		import { consultedPaths } from '@flotilla/loader';
		const paths = [];
		consultedPaths.subscribe((path) => paths.push(path));
		await import('./src/package-imports');
		await import('./src/type-export');
		console.log(JSON.stringify(paths));`;
	const paths: readonly string[] = await resultOf(script);
	for (const name of ['package.json', 'src/type-export/types.ts'])
		assert.ok(paths.includes(join(cwd, name)), name);
});

test('flotilla sim loads every style in its worker threads', async () => {
	const { code, stdout, stderr } = await flotilla(
		cwd,
		'sim',
		'src/usual.sim.ts',
		'--seed',
		'1',
		'--jobs',
		'1',
		'--no-save',
	);
	assert.equal(code, 0, stdout + stderr);
});

test('simulate() in a plain script loads every style, transforms replacements, and explains failures', async () => {
	const { reports, hashes, messages } =
		await resultOf(`import { simulate } from '@flotilla/simulator';
		import { contract } from 'flotilla';
		import { z } from 'zod';
		const output = z.object({ wrong: z.array(z.string()), word: z.string(), stack: z.string() });
		const Styles = contract('styles', { version: 1, queries: { report: { output } } });
		const url = (path) => new URL(path, import.meta.url).href;
		const replaced = new Map([[url('src/word.ts'), "export enum Word { Text = 'replaced' }"]]);
		const [reports, hashes, messages] = [[], [], {}];
		for (const replacements of [undefined, replaced, undefined]) {
			const options = { seed: 1, faults: 'none', instances: 1, forMs: 100, replacements };
			const { failures, traceHash } = await simulate(url('src/app.js'), options, async (world) => {
				reports.push(await world.client(Styles).report());
			});
			if (failures.length > 0) console.error(failures);
			hashes.push(traceHash);
		}
		for (const name of ${JSON.stringify(Object.keys(failures))}) {
			messages[name] = await simulate(url('failures/' + name), { seed: 1 }, () => {}).catch((error) => error.message);
		}
		console.log(JSON.stringify({ reports, hashes, messages }));`);
	assert.deepEqual(reports[0].wrong, []);
	assert.match(reports[0].stack, PLACE_IN_STACK);
	assert.equal(reports[1].word, 'replaced');
	assert.deepEqual(reports[2], reports[0]);
	assert.equal(typeof hashes[0], 'string');
	assert.equal(hashes[2], hashes[0]);
	for (const [name, [, explanation]] of Object.entries(failures))
		assert.match(messages[name], explanation);
});

for (const command of [['run'], ['up'], ['contract', 'export', 'openapi'], ['sim']]) {
	test(`flotilla ${command.join(' ')} explains a module that cannot load, without a stack`, async () => {
		const { code, stdout, stderr } = await flotilla(cwd, ...command, 'failures/throw/index.ts');
		assert.notEqual(code, 0);
		assert.match(stdout + stderr, /failures\/throw\/a\.ts:5 .*RangeError: No secret/);
		assert.doesNotMatch(stdout + stderr, /^\s+at /m);
	});
}

for (const args of ['run waits.ts', 'sim waits.ts', 'sim waits.sim.ts --jobs 1']) {
	test(`flotilla ${args} names the module whose top-level await never settles`, async () => {
		writeFiles(cwd, {
			'waits.ts': 'await new Promise(() => {});\nexport {};',
			'waits.sim.ts': `import { simulation } from '@flotilla/simulator';
				export default simulation('waits', import.meta.resolve('./waits.ts'), {}, () => {});`,
		});
		const { code, stderr } = await flotilla(cwd, ...args.split(' '));
		assert.notEqual(code, 0);
		assert.match(stderr, /^FLOTILLA_\w+: .*waits\.ts cannot be .*top-level `await`.*\n$/);
		assert.doesNotMatch(stderr, /described in the message/);
	});
}

test('flotilla sim names the line of an app that exits while it loads', async () => {
	writeFiles(cwd, { 'exits.ts': "import { exit } from 'node:process';\nexit(0);" });
	const { code, stderr } = await flotilla(cwd, 'sim', 'exits.ts');
	assert.equal(code, 2);
	assert.match(stderr, /exits\.ts:2: Error: It called process\.exit\(0\)/);
});

test('a module that throws null gets its explanation and no excerpt of Node', async () => {
	writeFiles(cwd, { 'null.ts': 'throw null;\nexport {};' });
	const { stderr } = await flotilla(cwd, 'run', 'null.ts');
	assert.match(stderr, /^FLOTILLA_MODULE_FAILED: null\.ts cannot be loaded: null was thrown/);
});

test('the transform is loaded only for a module that needs it, and only until it is cached', async () => {
	writeFiles(cwd, {
		'plain/a.ts':
			"import { b, type B } from './b.ts';\nexport { b as c } from './b.ts';\nexport const a: B = b;",
		'plain/b.ts': 'export const b = 1;\nexport type B = typeof b;',
	});
	const script = `import '@flotilla/loader/register';
		import { createRequire } from 'node:module';
		const loaded = [];
		for (const name of ['./plain/a.ts', './src/enum']) {
			await import(name);
			loaded.push(Object.keys(createRequire(import.meta.url).cache).some((path) => path.includes('/amaro/')));
		}
		console.log(JSON.stringify(loaded));`;
	const env = { NODE_COMPILE_CACHE: join(cwd, '.cache') };
	assert.deepEqual(await resultOf(script, env), [false, true]);
	assert.deepEqual(await resultOf(script, env), [false, false]);
});

test('TypeScript that is written as CommonJS stays CommonJS', async () => {
	writeFiles(cwd, {
		'classic/index.ts': "module.exports = require('./word') as string;",
		'classic/word.ts': "enum Word { Ok = 'ok' }\nexport = Word.Ok;",
	});
	const script = `import '@flotilla/loader/register';
		console.log(JSON.stringify((await import('./classic')).default));`;
	assert.equal(await resultOf(script), 'ok');
});
