// In exclusive work the platform's schema is first on the search path. The migrations of a service that declares PostgreSQL
// run with its own schema first, so that their tables go there.

import type { DatabaseDeclaration } from '../../host/database.ts';
import { replaced, splitScript } from '../../sql/script.ts';
import { beginsWith, nameOf } from '../../sql/tokens.ts';

/** The schema of a service's tables, if it declares PostgreSQL. */
export function schemaOf({
	dialect,
	schema = 'public',
}: DatabaseDeclaration = {}): string | undefined {
	return dialect === 'postgres' ? schema : undefined;
}

/** Returns a statement that creates a schema if it is missing, and puts it first on the search path. */
export function enteringSchema(schema: string, scope: 'transaction' | 'session'): string {
	// `if not exists` would need the right to create schemas, even where the schema exists.
	return `do $$ begin
		if to_regnamespace('"${schema}"') is null then create schema "${schema}"; end if;
		perform set_config('search_path', '"${schema}", ' || current_setting('search_path'), ${scope === 'transaction'});
	end $$`;
}

/** Returns statements that restore the role, and the search path of the transaction, which the output of pg_dump empties. */
export function leavingSchema(searchPath: string): string {
	return `reset role; select set_config('search_path', '${searchPath.replaceAll("'", "''")}', true)`;
}

/** drizzle-kit and pg_dump create the schema of the service, which exists by then. */
export function toleratingSchema(text: string, schema: string): string {
	const insertions = splitScript(text, 'postgres').flatMap(({ tokens }) => {
		const name = tokens[2];
		if (!beginsWith(tokens, 'create schema') || name === undefined || nameOf(name) !== schema)
			return [];
		return { start: name.start, end: name.start, text: 'if not exists ' };
	});
	return replaced(text, insertions);
}
