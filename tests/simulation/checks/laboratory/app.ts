// A correct app with charges and a projection of two logs. Tests plant a bug by replacing a piece of this file.
import { app, contract, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

const GRANT = 'grant_type=client_credentials';

const Test = z.object({ id: z.string() });
const Due = z.object({ cents: z.int() });

export const Tests = contract('tests', {
	version: 1,
	commands: {
		order: { input: z.object({ sample: z.string() }), output: Test },
		finish: { input: Test },
	},
	events: {
		ordered: { data: Test, key: 'id' },
		finished: { data: Test, key: 'id' },
	},
});

export const Office = contract('office', {
	version: 1,
	commands: { post: {} },
	events: { charged: { data: Test, key: 'id' } },
});

const testsSql =
	'create table tests (id text primary key, sample text not null, state text not null)';

const tests = service(Tests, { migrations: [{ name: '0001', sql: testsSql }] }, ({ tx }) => ({
	commands: {
		order: ({ sample }, { commandId: id }) =>
			tx(async (t) => {
				await t.run`insert into tests values (${id}, ${sample}, 'ordered')`;
				t.emit.ordered({ id });
				return { id };
			}),
		finish: ({ id }) =>
			tx(async (t) => {
				const { changes } = await t.run`update tests set state = 'done' where id = ${id}`;
				if (changes > 0) t.emit.finished({ id });
			}),
	},
}));

const overview = projection('overview', {
	version: 1,
	tables: { lines: { columns: 'id text primary key, is_charged boolean not null' } },
	from: { tests: Tests, office: Office },
	on: {
		tests: {
			ordered: async ({ id }, { t, tables }) => {
				await t.run`insert into ${tables.lines} values (${id}, false) on conflict do nothing`;
			},
		},
		office: {
			charged: async ({ id }, { t, tables }) => {
				await t.run`insert into ${tables.lines} values (${id}, true) on conflict (id) do update set is_charged = true`;
			},
		},
	},
});

const officeSql = `
	create table prices (name text primary key, cents bigint not null);
	create table charges (test_id text not null, cents bigint not null);
	insert into prices values ('test', 1800)`;

const office = service(
	Office,
	{
		needs: { tests: Tests, office: Office },
		migrations: [{ name: '0001', sql: officeSql }],
		projections: [overview],
	},
	() => ({
		commands: {
			post: async (_, { commandId }) => {
				const headers = { 'idempotency-key': commandId };
				await fetch('https://post.example/oauth/token', { method: 'POST', body: GRANT });
				await fetch('https://post.example/letters', { method: 'POST', headers });
			},
		},
		on: {
			tests: {
				finished: async ({ id }, { t }) => {
					const known = await t.first(Due)`select cents from charges where test_id = ${id}`;
					if (known) return;
					await t.run`insert into charges select ${id}, cents from prices where name = 'test'`;
					t.emit.charged({ id });
				},
			},
		},
	}),
);

export default app('laboratory', [tests, office]);
