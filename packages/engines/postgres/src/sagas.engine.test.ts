import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

test('sagas that begin while others are taken over run once', { skip }, async () => {
	let steps = 0;
	const Naps = contract('naps', { version: 1, commands: { nap: { timeoutMs: 60_000 } } });
	const naps = service(Naps, { migrations: [] }, ({ saga }) => ({
		commands: {
			nap: () =>
				saga(async (s) => {
					await s.step('count', () => ++steps);
					// Afterwards the service looks for sagas that nobody runs.
					await s.sleep('pause', 1);
				}),
		},
	}));
	await using opened = new AsyncDisposableStack();
	const prefix = `sagas_${randomUUID().slice(0, 8)}_`;
	const dataDir = await mkdtemp(join(tmpdir(), 'sagas-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const admin = connect(server ?? '', { max: 1, onnotice: () => {} });
	opened.defer(async () => {
		await admin.unsafe(`drop database if exists ${prefix}naps with (force)`);
		await admin.end();
	});
	const databases = postgres({ url: server ?? '', prefix });
	const fleet = await run(app('naps', [naps]), { dataDir, databases, logLevel: 'error' });
	opened.defer(() => fleet.close());
	const client = fleet.client(Naps);
	const sleepers = Array.from({ length: 16 }, async () => {
		for (let count = 0; count < 12; count++) await client.nap();
	});
	await Promise.all(sleepers);
	assert.equal(steps, 16 * 12);
});
