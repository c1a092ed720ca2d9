import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { serve } from '@flotilla/server';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { runAsAdministrator } from '../../../packages/engines/postgres/src/testing-server.ts';
import { SecretVolume } from '../../../packages/flotilla/src/node/testing-secret-volume.ts';

const { FLOTILLA_POSTGRES_URL: url = '' } = process.env;
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const Login = z.object({ name: z.string() });
const Notes = contract('notes', { version: 1, queries: { login: { output: Login } } });
const notes = service(Notes, { migrations: [] }, ({ read }) => ({
	queries: { login: () => read((t) => t.one(Login)`select cast(session_user as text) as name`) },
}));

test('new connections use the last whole URL in the file of FLOTILLA_DATABASE', {
	skip,
}, async () => {
	const name = `rotated${randomBytes(4).toString('hex')}`;
	const [old, next] = [`${name}_old`, `${name}_new`];
	await using opened = new AsyncDisposableStack();
	const execute = async (statement: string) => void (await runAsAdministrator(url, statement));
	for (const role of [old, next]) {
		await execute(`create role ${role} login superuser password '${role}'`);
		opened.defer(() => execute(`drop role ${role}`));
	}
	opened.defer(() => execute(`drop database if exists ${name}_notes with (force)`));
	const urlOf = (role: string) =>
		Object.assign(new URL(url), { username: role, password: role }).href;
	const volume = opened.use(new SecretVolume({ url: urlOf(old) }));
	const { fleet } = opened.use(
		await serve(
			{
				app: app(name, [notes]),
				port: 0,
				dataDir: `${volume.path}/data`,
				logLevel: 'error',
				telemetry: 'off',
			},
			{ environment: { FLOTILLA_DATABASE: volume.setting('url') } },
		),
	);
	const loginAfterReconnect = async (): Promise<string> => {
		await execute(
			`select pg_terminate_backend(pid, 5000) from pg_stat_activity where usename = '${old}'`,
		);
		return (await fleet.client(Notes).login()).name;
	};
	volume.write('url', urlOf(next).slice(0, -3));
	assert.equal(await loginAfterReconnect(), old);
	volume.swap({ url: 'no URL' });
	assert.equal(await loginAfterReconnect(), old);
	volume.swap({ url: urlOf(next) });
	assert.equal(await loginAfterReconnect(), next);
});
