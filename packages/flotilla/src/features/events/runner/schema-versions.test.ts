import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { z } from 'zod';
import { contract } from '../../../contract/contract.ts';
import type { Upcaster } from '../../../contract/definition.ts';
import type { LogRecord } from '../../../host/logs.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { run } from '../../../run/run.ts';
import { app } from '../../../service/app.ts';
import { service } from '../../../service/service.ts';
import { projection } from '../../projections/projection.ts';

const Sale = z.object({ id: z.string(), amount: z.int() });
const toCents: Upcaster = (old) => ({ ...old, amount: Number(old.amount) * 100 });

interface Release {
	readonly major?: number;
	readonly from?: readonly Upcaster[];
	readonly projectionVersion?: number;
}

/** Starts a till whose projection keeps the amounts of its sales. */
async function start(dataDir: string, { major = 1, from = [], projectionVersion = 1 }: Release) {
	const Till = contract('till', {
		version: major,
		commands: { sell: { input: Sale }, forgetVersions: {} },
		queries: { first: { output: Sale }, amounts: { output: z.array(z.int()) } },
		events: { sold: { data: Sale, key: 'id', from } },
	});
	const sales = projection('sales', {
		version: projectionVersion,
		tables: { sold: { columns: 'id text primary key, amount bigint not null' } },
		from: { till: Till },
		on: {
			till: {
				sold: ({ id, amount }, { t, tables }) =>
					t.run`insert into ${tables.sold} values (${id}, ${amount})`,
			},
		},
	});
	const till = service(Till, { migrations: [], projections: [sales] }, ({ tx, read, events }) => ({
		commands: {
			sell: (sale) => tx((t) => t.emit.sold(sale)),
			// Leaves the database as a release without schema versions has written it.
			forgetVersions: () =>
				tx(async (t) => {
					await t.run`update flotilla_log set schema_version = null`;
					await t.run`delete from flotilla_schema_versions`;
				}),
		},
		queries: {
			amounts: () =>
				read(async (t) => {
					const rows = await t.all(Sale)`select id, amount from ${sales.tables.sold} order by id`;
					return rows.map(({ amount }) => amount);
				}),
			first: async () => {
				for await (const { data } of events({ from: 'start' })) return data;
				throw new Error('The stream has ended.');
			},
		},
	}));
	const warnings: string[] = [];
	const write = ({ message }: LogRecord): void => void warnings.push(message);
	const host = { ...nodeHost(), logs: { write, flush: async () => {} } };
	const fleet = await run(app('shop', [till]), { dataDir, host, logLevel: 'warn' });
	return { ...fleet.client(Till), warnings, [Symbol.asyncDispose]: () => fleet.close() };
}

for (const projectionVersion of [1, 2]) {
	test(`version ${projectionVersion} of a projection never shows rows from before an upcaster, and a rollback finds its own`, async () => {
		await using data = await mkdtempDisposable(join(tmpdir(), 'tills-'));
		const firstRead = async (release: Release) => {
			await using till = await start(data.path, release);
			return [await till.amounts(), till.warnings];
		};
		{
			await using till = await start(data.path, {});
			await till.sell({ id: 'a', amount: 5 });
			while ((await till.amounts()).length === 0) await setImmediate();
		}
		assert.deepEqual(await firstRead({ from: [toCents], projectionVersion }), [[500], []]);
		assert.deepEqual(await firstRead({}), [[5], []]);
	});
}

test('unversioned events of an earlier major version count as version 1 after the upgrade', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'tills-'));
	{
		await using till = await start(data.path, {});
		await till.sell({ id: 'a', amount: 10 });
		await till.forgetVersions();
	}
	await (await start(data.path, { major: 2, projectionVersion: 2 }))[Symbol.asyncDispose]();
	await using till = await start(data.path, { major: 2, from: [toCents], projectionVersion: 3 });
	assert.deepEqual(await till.first(), { id: 'a', amount: 1_000 });
});
