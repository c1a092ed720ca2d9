import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { sql } from 'flotilla';
import { Callee } from './contracts.ts';
import { databasesOn, openProcesses } from './testing-processes.ts';
import { behaviourSuite } from './testing-suite.ts';

const url = process.env.FLOTILLA_POSTGRES_URL;

if (url === undefined) {
	test('two processes each on PostgreSQL', { skip: 'FLOTILLA_POSTGRES_URL is not set' }, () => {});
} else {
	const open = (opened: AsyncDisposableStack) => {
		const server = { url, prefix: `test_${randomBytes(4).toString('hex')}_` };
		opened.defer(() => dropSchemas(server));
		return { server, world: openProcesses(opened, { instances: 2, postgres: server }) };
	};
	behaviourSuite('in two processes each, on PostgreSQL', (opened) => open(opened).world);

	test('processes that are killed leave the registry within seconds of a failed call', async () => {
		await using opened = new AsyncDisposableStack();
		const { server, world } = open(opened);
		const { client, kill, sleep } = await world;
		const registry = await databasesOn(server).open('flotilla-registry', { directory: '' });
		opened.defer(() => registry.close());
		const count = async (): Promise<number> => {
			const { rows } = await registry.snapshot((session) =>
				session.query(sql`select name from flotilla_leases`),
			);
			return rows.length;
		};
		assert.equal(await count(), 4);
		await kill?.('callee');
		await assert.rejects(client(Callee).echo({ text: 'anybody?' }, { timeoutMs: 500 }));
		while ((await count()) > 2) await sleep(100);
		assert.equal(await count(), 2, 'the others stay');
	});
}

async function dropSchemas(server: { url: string; prefix: string }): Promise<void> {
	const broom = await databasesOn(server).open('broom', { directory: '' });
	const drops = ['callee', 'front', 'flotilla_registry', 'broom'].map(
		(name) => `drop schema if exists ${server.prefix}${name} cascade`,
	);
	await broom.exclusive((session) => session.script(drops.join(';')));
	await broom.close();
}
