import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { databaseLimits } from '../database/limits.ts';
import { versionedRows } from '../database/rows/versioned-rows.ts';
import type { Writer } from '../database/session/session.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import { run } from './run.ts';

const Stock = z.object({ sku: z.string(), onHand: z.int(), version: z.int() });
const stocks = versionedRows('stock', { row: Stock, key: 'sku' });
const Warehouse = contract('warehouse', { version: 1, commands: { work: {} } });
const sql = `
	create table stock (sku text primary key, on_hand bigint not null, version bigint not null);
	insert into stock values ('tea', 0, 1), ('coffee', 0, 1);`;

async function inTransaction(work: (t: Writer) => Promise<void>): Promise<void> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'rows-'));
	const warehouse = service(Warehouse, { migrations: [{ name: '0001-stock', sql }] }, ({ tx }) => ({
		commands: { work: () => tx(work) },
	}));
	await using fleet = await run(app('tested', [warehouse]), {
		dataDir: directory.path,
		logLevel: 'error',
	});
	await fleet.client(Warehouse).work();
}

const addOne = (t: Writer, expect?: number) =>
	stocks.change(t, 'tea', (row) => ({ ...row, onHand: row.onHand + 1 }), { expect });

test('of two changes that expect one version, the second is stale and gets the current row', () =>
	inTransaction(async (t) => {
		const row = { sku: 'tea', onHand: 1, version: 2 };
		assert.deepEqual(await Promise.all([addOne(t, 1), addOne(t, 1)]), [
			{ outcome: 'changed', row },
			{ outcome: 'stale', row },
		]);
		assert.equal((await stocks.find(t, 'coffee'))?.version, 1);
		assert.deepEqual(await stocks.change(t, 'milk', () => assert.fail()), { outcome: 'missing' });
	}));

test('a change without an expected version decides again, a limited number of times', () =>
	inTransaction(async (t) => {
		const within = Array.from({ length: databaseLimits.rowUpdateAttempts }, () => addOne(t));
		await assert.rejects(addOne(t), { code: 'FLOTILLA_DATABASE_CONTENTION' });
		await Promise.all(within);
		assert.equal((await stocks.find(t, 'tea'))?.onHand, databaseLimits.rowUpdateAttempts);
	}));

test('the name of a property never becomes SQL', () =>
	inTransaction(async (t) => {
		const received = JSON.parse('{"sku\\" = 1 --": 1}');
		await assert.rejects(
			stocks.change(t, 'tea', () => received),
			/cannot name a table or a column/,
		);
	}));
