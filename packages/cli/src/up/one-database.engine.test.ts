import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { RunningCommand } from '../run/testing-running-command.ts';
import { ended, inDirectory, startWith } from '../sim/testing-command.ts';

// In CI, the role of this URL owns one database and cannot create others.
const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const APP = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Count = z.object({ count: z.int() });
const Notes = contract('notes', { version: 1, commands: { add: { auth: 'public', http: 'POST /notes', output: Count } } });
const migrations = [{ name: '0001', sql: 'create table notes (text text)' }];
export default app('one${randomBytes(4).toString('hex')}', [service(Notes, { migrations }, ({ tx }) => ({
	commands: {
		add: () => tx(async (t) => {
			await t.run\`insert into notes values ('a')\`;
			return t.one(Count)\`select count(*) as count from notes\`;
		}),
	},
}))]);`;

test('a plain URL is enough to move, migrate, run, back up and restore an app', { skip }, () =>
	inDirectory({ 'app.ts': APP }, async (directory) => {
		const onServer = { FLOTILLA_DATABASE: url };
		const command = async (variables: Record<string, string>, ...args: string[]) => {
			const { code, stderr } = await ended(startWith({ cwd: directory, variables }, ...args));
			assert.equal(code, 0, stderr);
		};
		const add = async (variables: Record<string, string>, ...args: string[]) => {
			await using running = new RunningCommand({ directory, variables }, ...args, '--port', '0');
			const headers = { 'idempotency-key': crypto.randomUUID() };
			const response = await fetch(`${await running.url()}/v1/notes`, { method: 'POST', headers });
			const { count } = (await response.json()) as { readonly count: number };
			await running.stop('SIGTERM');
			return count;
		};
		assert.equal(await add({}, 'run'), 1);
		await command({}, 'move', url);
		await command(onServer, 'backup', 'backups');
		// As the first step of a deployment does, in a directory that knows nothing.
		await command(onServer, 'migrate', '--data', 'pod');
		assert.equal(await add(onServer, 'up'), 2);
		const [snapshot = ''] = globSync('backups/*', { cwd: directory });
		await command(onServer, 'restore', snapshot, '--overwrite');
		assert.equal(await add(onServer, 'run', '--data', 'pod'), 2);
	}),
);

test('a deployment does not demand the variable that would replace the configured options', () => {
	const config = `import { postgres } from '@flotilla/postgres';
		export default { databases: postgres({ url: 'postgres://127.0.0.1:1/shop', layout: 'schema' }) };`;
	return inDirectory({ 'flotilla.config.ts': config }, async (cwd) => {
		const args = ['deploy', 'compose', '--image', 'shop:1', '--out', '.'];
		const { code, stderr } = await ended(startWith({ cwd }, ...args));
		assert.equal(code, 0, stderr);
		const compose = readFileSync(join(cwd, 'compose.yaml'), 'utf8');
		assert.match(compose, /migrate/);
		assert.doesNotMatch(compose, /FLOTILLA_DATABASE/);
	});
});
