import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const DEPLOY = ['deploy', 'compose', '--image', 'notes:1', '--out', 'out'];

interface Parts {
	readonly top?: string;
	readonly options?: string;
	readonly implementation?: string;
	readonly others?: string;
	readonly config?: string;
}

function project(parts: Parts): Record<string, string> {
	const { top = '', options = '', others = '', config = '' } = parts;
	const { implementation = "queries: { find: () => 'a' }" } = parts;
	return {
		'package.json': '{ "type": "module" }',
		Dockerfile: '',
		'flotilla.config.ts': `export default { ${config} };`,
		'app.ts': `import { app, contract, service } from 'flotilla';
			import { z } from 'zod';
			${top}
			const find = { input: z.object({ id: z.string() }), output: z.string(), http: 'GET /notes/{id}', auth: 'public' };
			const Notes = contract('notes', { version: 1, queries: { find } });
			const notes = service(Notes, { migrations: [], ${options} }, () => ({ ${implementation} }));
			export default app('notes', [notes, ${others}]);`,
	};
}

test('build, image and deploy reject a stale lock of contracts, and write nothing', () =>
	inDirectory(project({}), async (cwd) => {
		assert.equal((await flotilla(cwd, 'contract', 'lock')).code, 0);
		const app = join(cwd, 'app.ts');
		writeFileSync(
			app,
			readFileSync(app, 'utf8').replace('{ id:', '{ tag: z.string().optional(), id:'),
		);
		for (const command of [['build', '--out', 'out'], ['image', '--tag', 'notes:1'], DEPLOY]) {
			const { code, stderr } = await flotilla(cwd, ...command);
			assert.equal(code, 2, stderr);
			assert.match(stderr, /contracts\.lock\.json lacks .*tag/);
		}
		assert.ok(!existsSync(join(cwd, 'out')));
	}));

const mistakes: Readonly<Record<string, readonly [Parts, RegExp]>> = {
	'an unknown key beside a missing variable': [
		{ config: "prot: 80, adminToken: process.env.NOTES_ABSENT ?? ''" },
		/'prot' .* is unknown/,
	],
	'an invalid value': [{ config: "port: 'eighty'" }, /'port' .*expected/],
	'a policy of no service': [{ config: 'policies: { note: {} }' }, /'note'/],
	'a missing handler': [{ implementation: 'queries: {}' }, /find/],
	'two services with one route': [
		{
			others:
				"service(contract('memos', { version: 1, queries: { find } }), {}, () => ({ queries: { find: () => 'b' } }))",
		},
		/\/notes\/\{id\}/,
	],
};

for (const [name, [parts, message]] of Object.entries(mistakes)) {
	test(`build rejects ${name}`, () =>
		inDirectory(project(parts), async (cwd) => {
			const { code, stderr } = await flotilla(cwd, 'build');
			assert.equal(code, 2, stderr);
			assert.match(stderr, message);
			assert.ok(!existsSync(join(cwd, '.build')));
		}));
}

test('an app that needs the secrets of production is built without them', async () => {
	const top = "if (!process.env.NOTES_KEY) throw new Error('NOTES_KEY is missing');";
	const options = 'settings: z.object({ password: z.string() })';
	await inDirectory({ ...project({ top, options }), secrets: 'NOTES_KEY=a' }, async (cwd) => {
		const built = await flotilla(cwd, 'build');
		assert.equal(built.code, 0, built.stderr);
		assert.match(built.stderr, /skipped.*NOTES_KEY is missing/);
		const { code, stderr } = await flotilla(cwd, ...DEPLOY, '--env-file', 'secrets');
		assert.deepEqual({ code, stderr }, { code: 0, stderr: '' });
	});
});
