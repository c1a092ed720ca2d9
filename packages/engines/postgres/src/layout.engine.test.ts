import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { app, contract, service } from 'flotilla';
import type { DatabaseDeclaration } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { type PostgresOptions, postgres } from './postgres-databases.ts';
import { freshName } from './testing-databases.ts';
import { runAsAdministrator as ask } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

const Count = z.object({ count: z.int() });
const Notes = contract('notes', { version: 1, commands: { add: { output: Count } } });
const migrations = [{ name: '1', sql: 'create table notes (id bigint)' }];

/** A role that owns one database and cannot create others. */
async function provided(database: DatabaseDeclaration = {}) {
	const role = freshName().replace('-', '_');
	await ask(server, `create role ${role} login`);
	await ask(server, `create database ${role} owner ${role}`);
	const inOwn = Object.assign(new URL(server), { pathname: role }).href;
	const url = Object.assign(new URL(inOwn), { username: role }).href;
	const notes = service(Notes, { migrations, database }, ({ tx }) => ({
		commands: {
			add: () =>
				tx(async (t) => {
					await t.run`insert into notes values (1)`;
					return t.one(Count)`select count(*) as count from notes`;
				}),
		},
	}));
	return {
		role,
		/** Runs a statement as an administrator, in the database of the role. */
		administer: (statement: string) => ask(inOwn, statement),
		/** Starts with an empty directory, as a pod does, adds a note, and returns their number. */
		async add(options: Partial<PostgresOptions> = {}): Promise<number> {
			await using directory = await mkdtempDisposable(join(tmpdir(), 'layout-'));
			await using fleet = await run(app('desk', [notes]), {
				dataDir: directory.path,
				databases: postgres({ url, prefix: `${role}_`, ...options }),
				logLevel: 'error',
				operations: false,
			});
			return (await fleet.client(Notes).add()).count;
		},
		async [Symbol.asyncDispose]() {
			for (const name of [role, `${role}_notes`, `${role}_aside`])
				await ask(server, `drop database if exists ${name} with (force)`);
			await ask(server, `drop role ${role}`);
		},
	};
}

const UNAVAILABLE = { code: 'FLOTILLA_DATABASE_UNAVAILABLE', message: /permission denied/ };

describe('without a layout', { skip }, () => {
	for (const dialect of ['portable', 'postgres'] as const) {
		test(`a ${dialect} service stays in its schema, whatever the role may do later`, async () => {
			await using subject = await provided({ dialect });
			const { role, administer, add } = subject;
			assert.equal(await add(), 1);
			await administer(`alter role ${role} createdb`);
			assert.equal(await add(), 2);
			await administer(`revoke connect on database ${role} from public, ${role}`);
			await assert.rejects(add(), UNAVAILABLE);
			await administer(`grant connect on database ${role} to ${role}`);
			const schema = `${role}_notes${dialect === 'postgres' ? '_flotilla' : ''}`;
			await administer(`revoke usage on schema ${schema} from ${role}`);
			await assert.rejects(add(), UNAVAILABLE);
			await administer(`grant usage on schema ${schema} to ${role}`);
			await administer(`create database ${role}_notes owner ${role}`);
			assert.equal(await add(), 3);
		});
	}

	test('a service stays in its database, whatever the role may do later', async () => {
		await using subject = await provided();
		const { role, administer, add } = subject;
		await administer(`alter role ${role} createdb`);
		assert.equal(await add(), 1);
		await administer(`alter role ${role} nocreatedb`);
		assert.equal(await add({ layout: 'database' }), 2);
		assert.equal(await add(), 3);
		await administer(`revoke connect on database ${role}_notes from public, ${role}`);
		await assert.rejects(add(), UNAVAILABLE);
		await administer(`grant connect on database ${role}_notes to ${role}`);
		await administer(`revoke connect on database ${role} from public, ${role}`);
		assert.equal(await add(), 4);
	});

	test('data in both places is rejected, unless one was moved away', async () => {
		await using subject = await provided();
		const { role, administer, add } = subject;
		await administer(`create database ${role}_notes owner ${role}`);
		assert.deepEqual([await add(), await add()], [1, 2]);
		await administer(`alter database ${role}_notes rename to ${role}_aside`);
		assert.equal(await add(), 1);
		await administer(`alter database ${role}_aside rename to ${role}_notes`);
		await assert.rejects(add(), { code: 'FLOTILLA_DATA_MISMATCH', message: /has data both/ });
		await administer(`insert into ${role}_notes.flotilla_migrations (owner, name, ordinal, checksum, applied_at_ms, compatible)
			values ('flotilla', 'flotilla-moved-away', 99, '', 0, 0)`);
		assert.equal(await add(), 3);
	});

	test('a role that can create nothing is told both remedies', async () => {
		await using subject = await provided();
		const { role, administer, add } = subject;
		await administer(`revoke create on database ${role} from ${role}`);
		for (const options of [{}, { layout: 'database' }] as const)
			await assert.rejects(add(options), { message: /CREATEDB.*CREATE on the database/ });
	});
});
