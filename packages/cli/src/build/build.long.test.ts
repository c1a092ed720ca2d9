import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
	appendFileSync,
	existsSync,
	globSync,
	mkdtempDisposableSync,
	readFileSync,
	renameSync,
	statSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { ended, flotilla, inDirectory } from '../sim/testing-command.ts';
import { LAUNCHER } from './layout.ts';
import { BUNDLE } from './runtime/manifest.ts';

const PROJECT = {
	'package.json': '{ "type": "module" }',
	'flotilla.config.ts':
		"export default { port: 0, pages: [{ at: '/', directory: './public' }], mcp: { operations: ['words.list'] } };",
	'app.ts': `import { once } from 'node:events';
		import { Worker } from 'node:worker_threads';
		import { app, contract, service } from 'flotilla';
		import { migrationsFrom } from 'flotilla/migrations';
		import { z } from 'zod';
		import 'reading';
		import words from 'words';
		const list = { output: z.array(z.string()), auth: 'public', http: 'GET /words' };
		const migrations = migrationsFrom(new URL('./migrations', import.meta.url));
		export default app('built', [
			service(contract('words', { version: 1, queries: { list } }), { migrations }, ({ read }) => ({
				queries: { async list() {
					const { word } = await read((t) => t.one(z.object({ word: z.string() }))\`select word from words\`);
					const [message] = await once(new Worker(new URL('./thread.ts', import.meta.url)), 'message');
					return [word, message, ...words];
				} },
			})),
		]);`,
	'thread.ts': `import { parentPort } from 'node:worker_threads';
		import { z } from 'zod';
		enum Word { Thread = 'thread' }
		parentPort.postMessage(z.string().parse(Word.Thread));`,
	'migrations/0001.sql':
		"create table words (word text primary key); insert into words (word) values ('migration');",
	'public/index.html': 'page',
	'public/.env': 'secret',
	'public/fleet-token': 'secret',
	'public/old.snapshot': 'all data',
	'node_modules/reading/package.json': '{ "dependencies": { "words": "1" } }',
	'node_modules/reading/index.js':
		"require('words').push(require('fs').readFileSync(__dirname + '/word.txt', 'utf8'));",
	'node_modules/reading/word.txt': 'package',
	'node_modules/words/index.js': 'module.exports = [];',
};

const scratch = mkdtempDisposableSync(join(tmpdir(), 'build-'));
const out = join(scratch.path, 'moved');
let warnings = '';

// The tests run a build that has moved, and whose project is gone.
before(() =>
	inDirectory(PROJECT, async (directory) => {
		const first = join(scratch.path, 'first');
		const { code, stderr } = await flotilla(directory, 'build', '--out', first);
		assert.equal(code, 0, stderr);
		warnings = stderr;
		renameSync(first, out);
	}),
);
after(() => scratch.remove());

function start(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
	return spawn(process.execPath, [LAUNCHER, ...args], { cwd: out, env });
}

test('a build migrates, from its compile cache', async () => {
	const { stdout, stderr } = await ended(
		start(['migrate'], { NODE_DEBUG_NATIVE: 'COMPILE_CACHE' }),
	);
	assert.match(stdout, /migrations ran/);
	assert.match(stderr, /cache for ESM .*\.bundle\/app-.* was accepted/);
	assert.doesNotMatch(stderr, /was rejected|mismatch/);
});

test('the compile cache has the functions of the platform, not only its top level', () => {
	const largest = (pattern: string) =>
		Math.max(...globSync(join(out, BUNDLE, pattern)).map((file) => statSync(file).size));
	// The top level is a quarter of the text, and all functions are twice the text.
	assert.ok(largest('cache/*/*') > largest('platform-*.mjs'));
});

test('the source maps name a transformed file by its place in the project', () => {
	const sources = globSync(join(out, BUNDLE, '*.map')).flatMap(
		(file) => JSON.parse(readFileSync(file, 'utf8')).sources,
	);
	const places = sources.filter((source) => source.endsWith('/thread.ts'));
	assert.deepEqual(
		places.map((source) => join(out, BUNDLE, source)),
		[join(out, 'thread.ts')],
	);
});

test('a build backs up and restores', async () => {
	const { file } = JSON.parse((await ended(start(['backup', scratch.path, '--json']))).stdout);
	const { code, stderr } = await ended(start(['restore', file, '--overwrite']));
	assert.equal(code, 0, stderr);
});

for (const command of ['run', 'up']) {
	test(`${command} of a build has pages, tools, threads, files of packages, and operator commands`, async () => {
		const child = start([command, '--json', '--telemetry', 'local']);
		const end = ended(child);
		try {
			const failed = end.then(({ stderr }) => assert.fail(stderr));
			const [line] = await Promise.race([once(child.stdout, 'data'), failed]);
			const get = async (path: string) => (await fetch(JSON.parse(line).url + path)).text();
			assert.equal(await get('/v1/words'), '["migration","thread","package"]');
			assert.equal(await get('/'), 'page');
			assert.match(await get('/docs'), /<script/);
			const called = await fetch(`${JSON.parse(line).url}/mcp`, {
				method: 'POST',
				headers: {
					'content-type': 'application/json',
					accept: 'application/json, text/event-stream',
				},
				body: '{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"words_list"}}',
			});
			assert.match(await called.text(), /"result":\["migration"/);
			assert.match(
				(await ended(start(['admin', 'processes', 'list', '--json']))).stdout,
				/words@1/,
			);
		} finally {
			child.kill();
		}
		const { code, stderr } = await end;
		assert.equal(code, 0);
		assert.doesNotMatch(stderr, /Telemetry is not kept/);
	});
}

test('a build collects telemetry and serves the console, without a simulator or injected faults', async () => {
	const data = `--data=${join(scratch.path, 'console')}`;
	const child = start(['collect', '--json', '--port=0', data], { FLOTILLA_ALERT_WEBHOOK: '' });
	const end = ended(child);
	try {
		const failed = end.then(({ stderr }) => assert.fail(stderr));
		const { url } = JSON.parse((await Promise.race([once(child.stdout, 'data'), failed]))[0]);
		assert.equal((await fetch(`${url}/health/ready`)).status, 200);
		assert.match(await (await fetch(url)).text(), /Flotilla console/);
		assert.equal((await ended(start(['logs', data]))).code, 0);
	} finally {
		child.kill();
	}
	assert.equal((await end).code, 0);
	const sources = globSync(join(out, BUNDLE, '*.map'))
		.flatMap((map) => JSON.parse(readFileSync(map, 'utf8')).sources)
		.join();
	assert.match(sources, /members\/members/);
	assert.doesNotMatch(sources, /simulator|drill|network-cut|call-delay/);
});

test('a build leaves out secrets, and says so', () => {
	assert.ok(!existsSync(join(out, 'public/.env')));
	assert.match(warnings, /lacks public\/\.env: it may be a secret/);
	assert.match(warnings, /fleet-token: it may be a secret/);
	assert.match(warnings, /old\.snapshot: it is a backup/);
});

test('a build does not replace a directory with data', async () => {
	appendFileSync(join(out, 'orders.sqlite'), '');
	const { code, stderr } = await flotilla(out, 'build', '--out', out);
	assert.equal(code, 2);
	assert.match(stderr, /is no part of a build/);
});

test('a build rejects an edit of its configuration, which would have no effect', async () => {
	appendFileSync(join(out, 'flotilla.config.ts'), '\n');
	const { stderr } = await ended(start(['migrate']));
	assert.match(stderr, /flotilla\.config\.ts has changed since the build/);
});

test('modules that are only known at run time are rejected, each with its reason', () => {
	const source = `import { Worker } from 'node:worker_threads';
		await import(process.env.PLUGIN);
		new Worker('./thread.ts');`;
	return inDirectory({ 'app.ts': source }, async (directory) => {
		const { code, stderr } = await flotilla(directory, 'build');
		assert.equal(code, 2);
		assert.match(stderr, /app\.ts: .*import\(process\.env\.PLUGIN\).*string literal/);
		assert.match(stderr, /app\.ts: .*thread\.ts.*new URL/);
		assert.ok(!existsSync(join(directory, '.build')));
	});
});
