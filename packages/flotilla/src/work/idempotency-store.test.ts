import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { migrate } from '../database/migrations/migrate.ts';
import type { Database } from '../host/database.ts';
import { nodeHost } from '../node/node-host.ts';
import { sweepRecords } from './expired-records.ts';
import { idempotencyMigrations } from './idempotency-migrations.ts';
import { findRecord, insertOnlyRecord, insertRecord } from './idempotency-store.ts';
import { workLimits } from './limits.ts';

const key = { scope: 's', key: 'k' };
const record = { inputDigest: 'd', outcome: 'answer', value: { a: [1, null, 'ü'] } };

async function openOnce(): Promise<AsyncDisposable & { readonly database: Database }> {
	const directory = await mkdtemp(join(tmpdir(), 'flotilla-once-'));
	const host = nodeHost();
	const database = await host.databases.open('once', { directory });
	await migrate(database, { platform: idempotencyMigrations, service: [] }, host);
	return {
		database,
		async [Symbol.asyncDispose]() {
			await database.close();
			await rm(directory, { recursive: true });
		},
	};
}

const find = (database: Database, nowMs: number) =>
	database.snapshot((session) => findRecord(session, key, nowMs));

test('a record is found until it expires', async () => {
	await using world = await openOnce();
	const { database } = world;
	assert.equal(await find(database, 0), undefined);
	const times = { nowMs: 0, expiresAtMs: 10 };
	await database.transaction((session) => insertRecord(session, key, record, times));
	assert.deepEqual(await find(database, 10), record);
	assert.equal(await find(database, 11), undefined);
	const elsewhere = { scope: 's', key: 'K' };
	assert.equal(await database.snapshot((session) => findRecord(session, elsewhere, 0)), undefined);
});

test('values of any kind come back as they were, absent ones as well', async () => {
	await using world = await openOnce();
	const { database } = world;
	for (const [index, value] of [undefined, null, '', 0, false, [], 'undefined'].entries()) {
		const one = { scope: 's', key: `${index}` };
		const times = { nowMs: 0, expiresAtMs: 10 };
		await database.transaction((t) => insertRecord(t, one, { ...record, value }, times));
		const found = await database.snapshot((session) => findRecord(session, one, 0));
		assert.deepEqual(found, { ...record, value });
	}
});

test('a record takes the place of one that has expired, and of no other', async () => {
	await using world = await openOnce();
	const { database } = world;
	const put = (value: unknown, nowMs: number) =>
		database.transaction((session) =>
			insertRecord(session, key, { ...record, value }, { nowMs, expiresAtMs: nowMs + 10 }),
		);
	assert.equal(await put('first', 0), true);
	assert.equal(await put('second', 10), false);
	assert.equal((await find(database, 10))?.value, 'first');
	assert.equal(await put('third', 11), true);
	assert.equal((await find(database, 11))?.value, 'third');
});

test('a record that must be the only one fails its transaction beside a valid one', async () => {
	await using world = await openOnce();
	const { database } = world;
	const put = (value: unknown, nowMs: number) =>
		database.transaction(async (session) => {
			insertOnlyRecord(session, key, { ...record, value }, { nowMs, expiresAtMs: nowMs + 10 });
		});
	await put('first', 0);
	await assert.rejects(put('second', 10), { code: 'FLOTILLA_DATABASE_CONSTRAINT' });
	assert.equal((await find(database, 10))?.value, 'first');
	await put('third', 11);
	assert.equal((await find(database, 11))?.value, 'third');
});

test('a sweep deletes what has expired and nothing else, some at a time', async () => {
	await using world = await openOnce();
	const { database } = world;
	const expired = workLimits.sweepBatchSize + 20;
	await database.transaction(async (session) => {
		for (let index = 0; index < expired + 5; index++) {
			const times = { nowMs: 0, expiresAtMs: index < expired ? 99 : 100 };
			await insertRecord(session, { scope: `s${index % 3}`, key: `${index}` }, record, times);
		}
	});
	const sweep = (fromMs: number) =>
		sweepRecords(database, { fromMs, nowMs: 100 }, async () => new Set());
	assert.deepEqual([await sweep(0), await sweep(99)], [99, undefined]);
	const { rows } = await database.snapshot((session) =>
		session.query({ strings: ['select count(*) as count from flotilla_once'], values: [] }),
	);
	assert.equal(rows[0]?.count, 5);
});
