import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { adminContract, administerServices } from 'flotilla/admin';
import { feature } from 'flotilla/feature';
import { run } from 'flotilla/run';
import { z } from 'zod';

const Tag = z.object({ name: z.string().describe('The name of the tag.'), weight: z.int() });
const TagsAdmin = adminContract('tags', {
	scope: 'service',
	queries: { list: { description: 'List the tags.', input: z.object({}), output: Tag } },
	commands: { add: { description: 'Add a tag.', input: Tag, output: Tag } },
});
const tags = feature({
	name: 'tags',
	create: () => ({
		admin: () =>
			administerServices(TagsAdmin, new Map([['desk', [{ name: 'old', weight: 1 }]]]), (all) => ({
				queries: { list: (_, page) => page.slice(all, ({ name }) => [name]) },
				commands: { add: (tag) => all.at(all.push(tag) - 1) },
			})),
	}),
});

const launcher = join(import.meta.dirname, '../../../flotilla/bin/flotilla.js');
const adminToken = 'a-secret-of-the-operators';
const outside = Object.values(networkInterfaces())
	.flat()
	.find((one) => one?.family === 'IPv4' && !one.internal);

test('an operator with an address and the token, and without the data directory, calls the operations of a new feature', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'admin-'));
	await using elsewhere = await mkdtempDisposable(join(tmpdir(), 'operator-'));
	const desk = service(contract('desk', { version: 1 }), { uses: [tags] }, () => ({}));
	const operations = { host: outside?.address ?? '127.0.0.2', port: 0 };
	await using fleet = await run(app('office', [desk]), {
		dataDir: data.path,
		operations,
		adminToken,
		logLevel: 'error',
	});
	const address = new URL(fleet.operationsUrl ?? '').host;
	const flotilla = (
		line: string,
		variables: object = { FLOTILLA_ADMIN_ADDRESS: address, FLOTILLA_ADMIN_TOKEN: adminToken },
	) =>
		new Promise<string>((resolve) => {
			const options = { cwd: elsewhere.path, env: { ...process.env, ...variables } };
			execFile(
				process.execPath,
				['--conditions=flotilla-src', launcher, ...line.split(' ')],
				options,
				(error, stdout, stderr) => resolve(`${error?.code ?? 0}\n${stdout}${stderr}`),
			);
		});
	const [usage, added, rejected] = await Promise.all([
		flotilla('admin tags'),
		flotilla('admin tags add name=007 weight=2 --json'),
		flotilla(`status --address ${address}`, { FLOTILLA_ADMIN_TOKEN: 'a-guess-of-an-attacker' }),
	]);
	assert.match(
		usage,
		/flotilla admin tags add name=STRING weight=INTEGER\n +Add a tag\.\n +name=STRING +The name of the tag\./,
	);
	assert.equal(added, '0\n{"service":"desk","name":"007","weight":2}\n');
	assert.match(rejected, /^2\nFLOTILLA_UNAUTHENTICATED/);
	const first = await flotilla('admin tags list --limit 1');
	const [, cursor] =
		/^0\nSERVICE +NAME +WEIGHT\ndesk +007 +2\n.*--cursor (\S+)\n$/.exec(first) ??
		assert.fail(first);
	// As in a container, where the environment names the data directory.
	assert.match(
		await flotilla(`admin tags list --cursor ${cursor}`, { FLOTILLA_DATA: data.path }),
		/^0\n.*\ndesk +old +1\n$/,
	);
});
