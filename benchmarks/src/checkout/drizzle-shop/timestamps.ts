import { timestamp } from 'drizzle-orm/pg-core';

/** The columns that every table has. */
export const timestamps = {
	createdAt: timestamp('created_at', { withTimezone: true }).notNull().defaultNow(),
	updatedAt: timestamp('updated_at', { withTimezone: true }).notNull().defaultNow(),
};

/** The same columns in a migration. */
export const timestampsSql = `
	created_at timestamp with time zone not null default now(),
	updated_at timestamp with time zone not null default now()`;

/** Returns the statements that keep `updated_at` current in these tables. */
export function updateTriggers(...tables: readonly string[]): string {
	const triggers = tables.map(
		(table) =>
			`create trigger set_updated_at before update on ${table} for each row execute function set_updated_at();`,
	);
	return `
		create function set_updated_at() returns trigger language plpgsql
		as $$ begin new.updated_at = now(); return new; end $$;
		${triggers.join('\n')}`;
}
