import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { runAsAdministrator } from '../../../packages/engines/postgres/src/testing-server.ts';
import { bytesPerRequest } from './bytes-per-request.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const Note = z.object({ id: z.string() });
const Notes = contract('notes', {
	version: 1,
	commands: { add: { input: Note } },
	events: { added: { data: Note, key: 'id' } },
});
const migrations = [{ name: '0001-notes', sql: 'create table notes (id text primary key)' }];
const notes = service(Notes, { migrations }, ({ tx }) => ({
	commands: {
		add: ({ id }) =>
			tx(async (t) => {
				await t.run`insert into notes (id) values (${id})`;
				t.emit.added({ id });
			}),
	},
}));

// One object in the old generation that refers to a member keeps its whole group: over 5,000 bytes for each command.
test('a command that writes to PostgreSQL promotes under 1,000 bytes', { skip }, async (t) => {
	await using opened = new AsyncDisposableStack();
	const dataDir = await mkdtemp(join(tmpdir(), 'allocation-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const prefix = `a${randomUUID().slice(0, 8)}_`;
	opened.defer(async () => {
		await runAsAdministrator(url, `drop schema if exists ${prefix}notes cascade`);
	});
	const databases = postgres({ url, layout: 'schema', prefix });
	const fleet = await run(app('office', [notes]), { dataDir, databases, logLevel: 'error' });
	const client = opened.use(fleet).client(Notes);
	let count = 0;
	const load = { inFlight: 16, warmUp: 2_000, count: 4_000 };
	const bytes = await bytesPerRequest(() => client.add({ id: `${count++}` }), load);
	t.diagnostic(JSON.stringify(bytes));
	assert.ok(bytes.promoted < 1_000, `${bytes.promoted} bytes of each reach the old generation`);
});
