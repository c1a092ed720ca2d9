import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { z } from 'zod';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { Handles } from './handles.ts';
import type { Writer } from './session.ts';

const directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-handles-'));
const database = await nodeHost().databases.open('handles', { directory: directory.path });
await database.exclusive((session) => session.script('create table items (id bigint primary key)'));
after(() => database.close().then(directory.remove));

const handles = new Handles('sqlite', defaultLimits);

function tx<T>(work: (t: Writer) => Promise<T>): Promise<T> {
	return database.transaction(async (session) => {
		const { t, end } = handles.writer(session);
		const result = await work(t);
		end();
		return result;
	});
}

const insert = (t: Writer, id: number) => t.run`insert into items (id) values (${id})`;
const has = (id: number) =>
	tx(async (t) => (await t.query('select 1 from items where id = ?', [id])).rows.length > 0);

test('a bigint in a raw query is an integer, also beside an expression', async () => {
	const query = (value: bigint) => tx((t) => t.query('select 1 + 500 <= ?', [value]));
	for (const value of [100n, -(2n ** 63n)]) assert.deepEqual((await query(value)).rows, [[0]]);
	await assert.rejects(query(2n ** 63n), /Parameter 1 is no integer of 64 bits/);
});

test('a raw query returns exact values by position, and counts its changes', async () => {
	const id = 2n ** 60n + 1n;
	assert.equal((await tx((t) => t.query('insert into items (id) values (?)', [id]))).changes, 1);
	assert.deepEqual(
		await tx((t) => t.query("select id, 'a' as id, 1 as n from items where id = ?", [id])),
		{
			columns: [
				{ name: 'id', type: 'bigint' },
				{ name: 'id', type: null },
				{ name: 'n', type: null },
			],
			rows: [[id, 'a', 1]],
			changes: 0,
		},
	);
	assert.deepEqual(
		await tx((t) => t.one(z.object({ id: z.bigint() }))`select max(id) as id from items`),
		{ id },
	);
});

test('a raw query with too few values is rejected', async () => {
	await assert.rejects(
		tx((t) => t.query('select ?, ?', [1])),
		/2 placeholders but 1 values/,
	);
	await assert.rejects(
		tx((t) => t.query('select $1', [1])),
		/write `\?` for each value/,
	);
});

test('concurrent nested transactions are rejected', async () => {
	const both = (t: Writer) => Promise.all([1, 2].map((id) => t.savepoint(() => insert(t, id))));
	await assert.rejects(tx(both), { code: 'FLOTILLA_TX_NESTED' });
	assert.deepEqual([await has(1), await has(2)], [false, false]);
});

test('a nested transaction that never ends does not commit', async () => {
	const open = (t: Writer) => t.query('begin').then(() => insert(t, 3));
	await assert.rejects(tx(open), { code: 'FLOTILLA_TX_NESTED' });
	assert.equal(await has(3), false);
});

test('a query library cannot end the outer transaction', async () => {
	for (const text of ['commit', 'rollback', 'release job', 'rollback to job', 'commit and chain']) {
		const ending = (t: Writer) => insert(t, 4).then(() => t.query(text));
		await assert.rejects(tx(ending), { code: 'FLOTILLA_DATABASE_STATEMENT' }, text);
	}
	assert.equal(await has(4), false);
});

test('a savepoint does not recover from a statement that failed before it', async () => {
	const failing = async (t: Writer) => {
		await insert(t, 5);
		await insert(t, 5).catch(() => {});
		await t.savepoint(() => insert(t, 6)).catch(() => {});
	};
	await assert.rejects(tx(failing), { code: 'FLOTILLA_DATABASE_CONSTRAINT' });
	assert.equal(await has(5), false);
});

test('a rollback undoes an inner savepoint that could not be released', async () => {
	await tx(async (t) => {
		const outer = t.savepoint(async () => {
			await insert(t, 7);
			await t.savepoint(() => insert(t, 7).catch(() => {}));
			await insert(t, 8);
		});
		await assert.rejects(outer, { code: 'FLOTILLA_DATABASE_CONSTRAINT' });
		await insert(t, 9);
	});
	assert.deepEqual([await has(7), await has(8), await has(9)], [false, false, true]);
});

test('a handle fails clearly after its transaction has ended', async () => {
	const t = await tx(async (given) => given);
	for (const use of [
		() => t.query('select 1'),
		() => t.query('begin'),
		() => t.savepoint(() => {}),
	])
		await assert.rejects(use, { code: 'FLOTILLA_TX_CLOSED' });
});

test('what only PostgreSQL has is rejected with the way to get it', async () => {
	const declare = /database: \{ dialect: 'postgres' \}/;
	for (const value of [new Date(), 1n, ['a']])
		await assert.rejects(
			tx((t) => t.run`select ${value}`),
			declare,
		);
	await assert.rejects(
		tx((t) => t.pages(z.object({}))`select 1`[Symbol.asyncIterator]().next()),
		declare,
	);
});
