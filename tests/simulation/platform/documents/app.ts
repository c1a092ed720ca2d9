// A service on Drizzle whose tenants are separated by row-level security. No statement on its table names a tenant.
import { bindDrizzle } from '@flotilla/orm/drizzle';
import { pgTable, text } from 'drizzle-orm/pg-core';
import { app, contract, type Reader, service } from 'flotilla';
import { z } from 'zod';

const Ref = z.object({ id: z.string() });
const Text = z.object({ title: z.string() });

export const Documents = contract('documents', {
	version: 1,
	queries: { list: { output: z.array(Text), auth: 'user' } },
	commands: {
		add: { input: Text, output: Ref, auth: 'user' },
	},
});

const documents = pgTable('documents', {
	id: text().primaryKey(),
	title: text().notNull(),
});

const db = bindDrizzle({ schema: { documents }, casing: 'snake_case' });

const tables = `
	create role member;
	create table documents (
		tenant text not null default current_setting('app.tenant'),
		id text primary key,
		title text not null
	);
	grant all on documents to member;
	alter table documents enable row level security;
	create policy own on documents using (tenant = current_setting('app.tenant'));`;

const options = {
	database: { dialect: 'postgres' },
	migrations: [{ name: '0001-documents', sql: tables }],
} as const;

const implemented = service(Documents, options, ({ read, tx, currentTenant }) => {
	const asTenant = async (t: Reader) => {
		await t.query('set local role member');
		await t.query("select set_config('app.tenant', $1, true)", [currentTenant() ?? '']);
		return db(t);
	};
	return {
		queries: {
			list: () =>
				read(async (t) => (await asTenant(t)).select({ title: documents.title }).from(documents)),
		},
		commands: {
			add: ({ title }, { commandId: id }) =>
				tx(async (t) => {
					await (await asTenant(t)).insert(documents).values({ id, title });
					return { id };
				}),
		},
	};
});

export default app('documents', [implemented]);
