import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import {
	type CommandPlace,
	RunningCommand,
} from '../../../packages/cli/src/run/testing-running-command.ts';
import { ended, inDirectory, startWith } from '../../../packages/cli/src/sim/testing-command.ts';
import { until } from '../telemetry/testing-telemetry.ts';

const database = process.env.FLOTILLA_POSTGRES_URL;
const skip = database === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const name = `s${randomBytes(4).toString('hex')}`;

const APP = `
import { app, contract, service } from 'flotilla';
import { byTenant } from 'flotilla/shards';
import { z } from 'zod';
const Count = z.object({ count: z.int() });
const add = { input: z.object({ id: z.string() }), output: Count, http: 'PUT /notes/{id}', auth: 'user' };
const migrations = [{ name: '0001', sql: 'create table notes (tenant text not null, id text not null, primary key (tenant, id))' }];
const notes = service(contract('notes', { version: 1, commands: { add } }), { migrations, sharded: byTenant() }, ({ tx, currentTenant }) => ({
	commands: {
		add: ({ id }) => tx(async (t) => {
			await t.run\`insert into notes values (\${currentTenant()}, \${id})\`;
			return t.one(Count)\`select count(*) as count from notes where tenant = \${currentTenant()}\`;
		}),
	},
}));
export default app('${name}', [notes]);`;

const CONFIG = `
import { granting } from '@flotilla/gateway';
export default {
	auth: granting({ tenants: 'all', scopes: 'all' }, async (tenant) => ({ subject: 'ada', issuer: 'test', tenant, scopes: ['user'] })),
	telemetry: 'off',
};`;

/** Sends a signal to a move while a transaction of the tenant keeps it waiting in its pause. Returns how it has ended. */
async function stopMove(place: CommandPlace, signal: 'SIGINT' | 'SIGKILL'): Promise<string> {
	const server = postgres({ url: String(database), prefix: `${name}_` });
	await using opened = new AsyncDisposableStack();
	const home = opened.adopt(await server.open('notes', { directory: '' }), (one) => one.close());
	const session = await home.openSession?.();
	assert.ok(session?.runUncommitted);
	opened.defer(() => session.close());
	const gate = "select state from flotilla_tenants where name = 'acme'";
	await session.runUncommitted('begin isolation level read committed');
	await session.runUncommitted(`${gate} for key share`);
	const mover = opened.use(new RunningCommand(place, 'shards', 'move', 'acme', '--to', '2'));
	await until(async () => (await session.runUncommitted?.(gate))?.rows[0]?.state === 'closed');
	mover.child.kill(signal);
	await (signal === 'SIGINT' ? mover.says('stderr', /Stopping/) : mover.ended());
	await session.runUncommitted('rollback');
	return `${await mover.ended()} ${mover.stderr}`;
}

test('the commands migrate, run and change a fleet with two shards', { skip }, () =>
	inDirectory({ 'app.ts': APP, 'flotilla.config.ts': CONFIG }, async (directory) => {
		const alone = { FLOTILLA_DATABASE: String(database) };
		const variables = { ...alone, FLOTILLA_SHARD_2_DATABASE: String(database) };
		const says = async (line: string, code = 0, own: typeof alone = variables): Promise<string> => {
			const result = await ended(startWith({ cwd: directory, variables: own }, ...line.split(' ')));
			assert.equal(result.code, code, `${line}: ${result.stderr}`);
			return result.stdout + result.stderr;
		};
		assert.match(await says('shards', 2), /no sharded database on the server of shard 1/);
		assert.match(await says('migrate'), /^notes on shard 2 +0001$/m);
		await using up = new RunningCommand({ directory, variables }, 'up', '--port', '0');
		await up.says('stdout', /: notes-1, notes-shard2-1, gateway\n/);
		const url = await up.url();
		const add = async (id: string): Promise<unknown> => {
			const headers = { authorization: 'Bearer acme', 'content-type': 'application/json' };
			return (await fetch(`${url}/v1/notes/${id}`, { method: 'PUT', headers, body: '{}' })).json();
		};
		while (!/2 +open/.test(await says('shards list')));
		assert.match(await says('shards move acme --to 1'), /pinned to shard 1.*Check its spelling/s);
		assert.deepEqual(await add('a'), { count: 1 });
		assert.match(await stopMove({ directory, variables }, 'SIGINT'), /^130 .*is not paused/s);
		await stopMove({ directory, variables }, 'SIGKILL');
		assert.match(await says('shards list acme'), /'acme' is moving from shard 1 to 2/);
		assert.match(await says('shards abort'), /'acme' stays on shard 1/);
		assert.match(await says('shards move acme --to 2'), /from shard 1 to 2 .* was paused for \d/);
		assert.deepEqual(await add('b'), { count: 2 });
		assert.match(await says('status'), /notes@1 on shard 1.*notes@1 on shard 2/s);
		assert.match(await says('migrate', 2, alone), /Set FLOTILLA_SHARD_2_DATABASE/);
		assert.equal((await says('up --restart notes')).match(/has replaced/g)?.length, 2);
		assert.deepEqual(await add('c'), { count: 3 });
		assert.equal(await up.stop('SIGTERM'), 0);
	}),
);
