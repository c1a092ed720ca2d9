import { type DrizzleConfig, is, Table } from 'drizzle-orm';
import type { drizzle } from 'drizzle-orm/node-postgres';

/** The type argument of a client: a `schema` in Drizzle 0.45, and `relations` in 1.0. */
export type DrizzleTables =
	NonNullable<Parameters<typeof drizzle.mock>[0]> extends DrizzleConfig<infer Tables>
		? Tables
		: never;

/** The options of the installed Drizzle, without `cache`: a transaction may await only its own statements. */
export type DrizzleOptions<Tables extends DrizzleTables> = Omit<DrizzleConfig<Tables>, 'cache'>;

/** The tables that an entry point takes, and the entry point for others. */
export interface TableKind {
	readonly isOwn: (table: Table) => boolean;
	readonly remedy: string;
}

/** The options that name tables, in either version. */
interface TableOptions {
	readonly schema?: Readonly<Record<string, unknown>>;
	readonly relations?: Readonly<Record<string, { readonly table: unknown }>>;
}

/** @throws {TypeError} The options have a cache, or a table of another dialect. */
export function checkOptions(options: object, { isOwn, remedy }: TableKind): void {
	if ('cache' in options) {
		throw new TypeError(
			"Drizzle's cache cannot be used: a transaction may await only its own statements. Remove the option.",
		);
	}
	const { schema = {}, relations = {} }: TableOptions = options;
	const related = Object.entries(relations).map(([name, { table }]) => [name, table] as const);
	for (const [name, table] of [...Object.entries(schema), ...related]) {
		if (is(table, Table) && !isOwn(table)) {
			throw new TypeError(`The table '${name}' is of another dialect. ${remedy}`);
		}
	}
}
