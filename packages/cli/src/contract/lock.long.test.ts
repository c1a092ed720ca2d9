import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseLock } from '@flotilla/server/project';
import { RunningCommand } from '../run/testing-running-command.ts';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const appWith = (fields: string): string => `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Item = z.object({ id: z.string(), ${fields} }).meta({ id: 'Item' });
const Items = contract('items', {
	version: 1,
	queries: { get: { input: z.object({ id: z.string() }), output: Item, http: 'GET /items/{id}', auth: 'public' } },
});
const items = service(Items, () => ({ queries: { get: () => ({}) } }));
export default app('shop', [items]);
`;

const FILES = { 'app.ts': appWith('note: z.string()') };

test('a changed contract is checked against the lock, and locked again', async () => {
	await inDirectory(FILES, async (directory) => {
		const run = (...args: readonly string[]) => flotilla(directory, 'contract', ...args);
		const missing = await run('diff');
		assert.equal(missing.code, 2);
		assert.match(missing.stderr, /There is no lock .*contracts\.lock\.json/);
		assert.deepEqual(await run('lock'), { code: 0, stdout: '', stderr: '' });
		assert.equal((await run('lock', '--check')).code, 0);
		const same = await run('diff');
		assert.deepEqual(same, { code: 0, stdout: 'The contracts have not changed.\n', stderr: '' });

		writeFileSync(join(directory, 'app.ts'), appWith('total: z.int()'));
		const broken = await run('diff');
		assert.equal(broken.code, 1, broken.stderr);
		assert.deepEqual(broken.stdout.split('\n'), [
			'breaking    items.v1 Item.note   is gone (services, REST, GraphQL, gRPC)',
			'compatible  items.v1 Item.total  is new, required',
			'',
		]);
		const others = await run('diff', '--without', 'services,rest,graphql,grpc');
		assert.equal(others.code, 0, others.stdout);
		assert.match((await run('diff', '--without', 'soap')).stderr, /There is no party 'soap'/);
		assert.equal((await run('lock', '--check')).code, 1);
		const path = join(directory, 'contracts.lock.json');
		writeFileSync(join(directory, 'old.json'), readFileSync(path));
		assert.equal((await run('lock')).code, 0);
		const { fields } = JSON.parse(readFileSync(path, 'utf8')).contracts['items.v1'];
		assert.deepEqual(fields.Item, ['id', null, 'total']);

		const ofFiles = await run('diff', 'old.json', 'contracts.lock.json', '--json');
		assert.equal(ofFiles.code, 1);
		const [first = ''] = ofFiles.stdout.split('\n');
		assert.deepEqual(JSON.parse(first), {
			verdict: 'breaking',
			contract: 'items.v1',
			place: 'Item.note',
			text: 'is gone',
			affects: ['services', 'REST', 'GraphQL', 'gRPC'],
		});
	});
});

const bankWith = (event: string): string => `
import { app, contract, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { z } from 'zod';
const events = { booked: ${event} };
const Account = aggregate('account', { state: z.int(), initial: 0, events, evolve: { booked: (sum) => sum } });
const accounts = service(contract('accounts', { version: 1 }), { migrations: [], aggregates: [Account] }, () => ({}));
export default app('bank', [accounts]);
`;

test('a private event of an aggregate changes only with an upcaster', async () => {
	const files = { 'app.ts': bankWith('z.object({ note: z.string().optional() })') };
	await inDirectory(files, async (directory) => {
		await flotilla(directory, 'contract', 'lock');
		const data = 'z.object({ memo: z.string().optional() })';
		writeFileSync(join(directory, 'app.ts'), bankWith(data));
		const { code, stdout } = await flotilla(directory, 'contract', 'diff');
		assert.equal(code, 1);
		assert.match(
			stdout,
			/breaking +accounts\/account booked\.data\.note +is gone \(stored events\)/,
		);
		const upcast = `{ data: ${data}, from: ({ note }) => ({ memo: note }) }`;
		writeFileSync(join(directory, 'app.ts'), bankWith(upcast));
		assert.equal((await flotilla(directory, 'contract', 'diff')).code, 0);
	});
});

test('run rejects an app with a field that its lock lacks, and dev adds the field', async () => {
	await inDirectory(FILES, async (directory) => {
		const path = join(directory, 'contracts.lock.json');
		await flotilla(directory, 'contract', 'lock');
		const locked = readFileSync(path, 'utf8');
		writeFileSync(join(directory, 'app.ts'), appWith('note: z.string(), total: z.int()'));
		const rejected = await flotilla(directory, 'run', '--port', '0');
		assert.equal(rejected.code, 1);
		assert.match(rejected.stderr, /lacks items\.v1 Item\.total\. Run `flotilla contract lock`/);
		assert.equal(readFileSync(path, 'utf8'), locked);

		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		await dev.url();
		await dev.stop('SIGTERM');
		const { fields } = JSON.parse(readFileSync(path, 'utf8')).contracts['items.v1'];
		assert.deepEqual(fields.Item, ['id', 'note', 'total']);
		const { stdout } = await flotilla(directory, 'contract', 'diff');
		assert.match(stdout, /compatible +items\.v1 Item\.total +is new/, 'it is not locked yet');
		await using run = new RunningCommand({ directory }, 'run', '--port', '0');
		await run.url();
	});
});

test('an app that serves gRPC starts only with a lock', async () => {
	const config = "import app from './app.ts';\nexport default { app, grpc: true };";
	await inDirectory({ ...FILES, 'flotilla.config.ts': config }, async (directory) => {
		const rejected = await flotilla(directory, 'run', '--port', '0');
		assert.equal(rejected.code, 1);
		assert.match(rejected.stderr, /serves gRPC, but there is no .*Run `flotilla contract lock`/s);
		await flotilla(directory, 'contract', 'lock');
		await using run = new RunningCommand({ directory }, 'run', '--port', '0');
		await run.url();
	});
});

test('a lock with a merge gone wrong is rejected', () => {
	const lockOf = (fields: readonly (string | null)[]): string =>
		JSON.stringify({ lock: 1, contracts: { 'items.v1': { fields: { Item: fields } } } });
	assert.throws(() => parseLock('<<<<<<< HEAD', 'a.json'), /a\.json is no usable lock/);
	assert.throws(() => parseLock('{"lock":2}', 'a.json'), /not 1/);
	assert.throws(
		() => parseLock(lockOf(['id', 'note', 'id']), 'a.json'),
		/Item has the field 'id' twice/,
	);
	assert.ok(parseLock(lockOf(['id', null, null]), 'a.json'));
});
