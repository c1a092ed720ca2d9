import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { flotilla, inDirectory } from '../sim/testing-command.ts';
import { firstDifference } from './first-difference.ts';

const CONTRACTS = `
import { contract } from 'flotilla';
import { z } from 'zod';
const Id = z.object({ id: z.string() });
export const Orders = contract('orders', {
	version: 1,
	queries: { get: { input: Id, output: Id, http: 'GET /orders/{id}', auth: 'public' } },
	events: { placed: { data: Id, key: 'id' } },
});
export const Users = contract('users', { version: 1, queries: { all: { output: z.array(Id) } } });
`;

const APP = `
import { app, service } from 'flotilla';
import { Orders, Users } from './contracts.ts';
const orders = service(Orders, { migrations: [] }, () => ({ queries: { get: (one) => one } }));
const users = service(Users, () => ({ queries: { all: () => [] } }));
export default app('shop', [users, orders]);
`;

const FILES = { 'contracts.ts': CONTRACTS, 'app.ts': APP };

test('the contracts of an app and those of a module give the same text, whatever their order', async () => {
	await inDirectory(FILES, async (directory) => {
		for (const format of ['openapi', 'json-schema', 'asyncapi']) {
			const run = (...args: readonly string[]) =>
				flotilla(directory, 'contract', 'export', format, ...args);
			const ofApp = await run();
			assert.equal(ofApp.code, 0, ofApp.stderr);
			const ofModule = await run('contracts.ts', '--title', 'shop', '--version', '1.0.0');
			assert.equal(ofModule.stdout, ofApp.stdout);
			assert.ok(ofApp.stdout.endsWith('}\n'));
		}
		const openapi = await flotilla(
			directory,
			'contract',
			'export',
			'openapi',
			'--version',
			'2.0.0',
		);
		assert.deepEqual(JSON.parse(openapi.stdout).info, { title: 'shop', version: '2.0.0' });
	});
});

test('a file is kept, found to be as it should be however it is formatted, and found stale', async () => {
	await inDirectory(FILES, async (directory) => {
		const run = (...args: readonly string[]) =>
			flotilla(directory, 'contract', 'export', 'asyncapi', ...args);
		const missing = await run('--check', 'api/async.json');
		assert.equal(missing.code, 1);
		const kept = await run('--out', 'api/async.json');
		assert.deepEqual(kept, { code: 0, stdout: '', stderr: '' });
		const path = join(directory, 'api/async.json');
		writeFileSync(path, JSON.stringify(JSON.parse(readFileSync(path, 'utf8'))));
		assert.deepEqual(await run('--check', 'api/async.json'), { code: 0, stdout: '', stderr: '' });
		writeFileSync(join(directory, 'contracts.ts'), CONTRACTS.replace('placed:', 'ordered:'));
		const before = readFileSync(path, 'utf8');
		const stale = await run('--check', 'api/async.json');
		assert.equal(stale.code, 1);
		assert.match(stale.stderr, /stale: it differs at \/channels\/orders\.v1\.placed\. /);
		assert.equal(readFileSync(path, 'utf8'), before);
		const both = await run('--check', 'a.json', '--out', 'b.json');
		assert.equal(both.code, 2);
	});
});

test('a module without contracts, with two of one name, or that starts an app, is exit code 2 and runs nothing', async () => {
	const files = {
		'empty.ts': 'export const one = 1;',
		'two.ts': `${CONTRACTS}\nexport const Newer = contract('orders', { version: 2 });`,
		'twice.ts': `${CONTRACTS}\nexport const Other = contract('orders', { version: 1 });`,
		'busy.ts': `${CONTRACTS}\nsetInterval(() => {}, 1_000);`,
		'main.ts': `
			import { main } from 'flotilla/run';
			await main(async () => { console.log('it runs'); return undefined; });`,
	};
	await inDirectory(files, async (directory) => {
		const rejected = async (pattern: RegExp, ...args: readonly string[]): Promise<void> => {
			const { code, stdout, stderr } = await flotilla(directory, 'contract', 'export', ...args);
			assert.equal(code, 2, stderr);
			assert.equal(stdout, '');
			assert.match(stderr, pattern);
		};
		await rejected(/exports no contract, service or app/, 'openapi', 'empty.ts');
		await rejected(/exports two different contracts named orders@1/, 'json-schema', 'twice.ts');
		await rejected(/starts an app/, 'openapi', 'main.ts');
		await rejected(/openapi, json-schema, asyncapi/, 'openapy', 'two.ts');
		const busy = await flotilla(directory, 'contract', 'export', 'openapi', 'busy.ts');
		assert.equal(busy.code, 0, 'what the module has begun is not waited for');
		for (const format of ['openapi', 'json-schema']) {
			const both = await flotilla(directory, 'contract', 'export', format, 'two.ts');
			assert.equal(both.code, 0, 'two versions of a contract have room in one document');
		}
	});
});

test('two documents differ where the first member does', () => {
	assert.equal(firstDifference({ a: [1, { b: 2 }] }, { a: [1, { b: 2 }] }), undefined);
	assert.equal(firstDifference({ a: 1, b: 2 }, { b: 2, a: 1 }), undefined);
	assert.equal(firstDifference({ a: [1, { 'b/c': 2 }] }, { a: [1, { 'b/c': 3 }] }), '/a/1/b~1c');
	assert.equal(firstDifference({ a: 1 }, { a: 1, b: undefined }), '/b');
	assert.equal(firstDifference([], {}), '');
	assert.equal(firstDifference(null, {}), '');
});
