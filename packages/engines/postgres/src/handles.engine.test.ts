import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { app, type Client, contract, type Reader, service } from 'flotilla';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const prefix = `handles_${randomUUID().slice(0, 8)}_`;
const role = `${prefix}user`;

const Tenant = z.object({ tenant: z.string() });
const Count = z.object({ count: z.int() });
const Notes = contract('notes', {
	version: 1,
	queries: {
		count: { input: Tenant, output: Count },
		sum: { input: z.object({ last: z.int() }), output: z.array(z.int()) },
		nested: { output: z.unknown() },
		raw: { input: z.object({ text: z.string() }), output: z.unknown() },
	},
	commands: { add: { input: Tenant, output: Count }, plain: { output: z.string() } },
	events: { added: { data: Tenant, key: 'tenant' } },
});

const schema = `
	create table notes (tenant text not null);
	alter table notes enable row level security;
	create policy own on notes using (tenant = current_setting('app.tenant'));
	grant usage on schema ${prefix}notes to ${role};
	grant select, insert on notes to ${role}`;

async function actFor(t: Reader, tenant: string): Promise<void> {
	await t.query(`set local role ${role}`);
	await t.query(`select set_config('app.tenant', $1, true)`, [tenant]);
}

const countOf = (t: Reader) => t.one(Count)`select count(*) from notes`;

const migrations = [{ name: '0001', sql: { postgres: schema, sqlite: '' } }];
const notes = service(Notes, { migrations }, ({ tx, read }) => ({
	queries: {
		count: ({ tenant }) => read((t) => actFor(t, tenant).then(() => countOf(t))),
		sum: ({ last }) =>
			read(async (t) => {
				const sizes: number[] = [];
				for await (const page of t.pages(
					Count,
					10_000,
				)`select generate_series(1, ${last}::int) as count`)
					sizes.push(page.length);
				for await (const page of t.pages(Tenant)`select 'other columns' as tenant`)
					sizes.push(page.length);
				return sizes;
			}),
		raw: ({ text }) => read((t) => t.query(text)).catch((error: Error) => error.message),
		nested: () =>
			read(async (t) => {
				await t.query('begin');
				await t.query("set local app.tenant = 'inner'");
				await t.query('select 1 / 0').catch(() => t.query('rollback'));
				const text = "select coalesce(current_setting('app.tenant', true), ''), $1::timestamp";
				return (await t.query(text, ['2026-02-03T04:05:06+01:00'])).rows;
			}),
	},
	commands: {
		add: ({ tenant }) =>
			tx(async (t) => {
				await actFor(t, tenant);
				await t.run`insert into notes (tenant) values (${tenant})`;
				const count = await countOf(t);
				await t.run`set local search_path = public`;
				t.emit.added({ tenant });
				return count;
			}),
		plain: () =>
			tx(async (t) => {
				const { tenant } = await t.one(Tenant)`
					select current_setting('role') || coalesce(current_setting('app.tenant', true), '') as tenant`;
				return tenant;
			}),
	},
}));

describe('the handle of a transaction on PostgreSQL', { skip }, () => {
	const opened = new AsyncDisposableStack();
	let client: Client<typeof Notes>;

	before(async () => {
		const admin = connect(server as string, { max: 1, onnotice: () => {} });
		opened.defer(() => admin.end());
		await admin.unsafe(`create role ${role}`);
		opened.defer(
			async () =>
				void (await admin.unsafe(`drop schema ${prefix}notes cascade; drop role ${role}`)),
		);
		const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-handles-')));
		const databases = postgres({ url: server as string, layout: 'schema', prefix });
		const fleet = await run(app('notes', [notes]), { dataDir: path, databases, logLevel: 'error' });
		client = opened.use(fleet).client(Notes);
	});
	after(() => opened.disposeAsync());

	test('row-level security separates concurrent callers, and no setting reaches another call or the platform', async () => {
		const tenants = ['a', 'b', 'c', 'd', 'e', 'f'];
		await Promise.all(
			tenants.map(async (tenant) => {
				for (let count = 1; count <= 10; count++) {
					const results = [client.add({ tenant }), client.plain()];
					assert.deepEqual(await Promise.all(results), [{ count }, 'none']);
					assert.deepEqual(await client.count({ tenant }), { count });
				}
			}),
		);
	});

	test('a setting that would outlive its transaction or weaken it is rejected', async () => {
		for (const [text, reason] of [
			["set app.tenant = 'a'", /Use `set local`/],
			["select set_config('app.tenant', 'a', false)", /Pass `true`/],
			['set local synchronous_commit = off', /belongs to the platform/],
			['set local transaction isolation level read committed', /belongs to the platform/],
		] as const) {
			assert.match(String(await client.raw({ text })), reason);
		}
	});

	test('a query library has nested transactions in `read`, and the conversions of its driver', async () => {
		assert.deepEqual(await client.nested(), [['', '2026-02-03 04:05:06']]);
	});

	test('pages read more rows than one query may return, also for concurrent callers', async () => {
		const sizes = await Promise.all([25_000, 10_000, 0].map((last) => client.sum({ last })));
		assert.deepEqual(sizes, [[10_000, 10_000, 5_000, 1], [10_000, 1], [1]]);
	});

	test('a raw query returns text by position, with the types of its columns', async () => {
		assert.deepEqual(await client.raw({ text: "select 1.50 as id, 'a' as id, null::int as n" }), {
			columns: [
				{ name: 'id', type: 1700 },
				{ name: 'id', type: 25 },
				{ name: 'n', type: 23 },
			],
			rows: [['1.50', 'a', null]],
			changes: 0,
		});
	});
});
