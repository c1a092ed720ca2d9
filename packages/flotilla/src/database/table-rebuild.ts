import { FlotillaError } from '../errors/flotilla-error.ts';
import type { SqlSession } from '../host/database.ts';
import { withPlainNames } from './portable-sql.ts';
import { sql } from './sql.ts';

/**
 * To change a table on SQLite, drizzle-kit and Prisma turn foreign keys off, copy the table, and drop the original.
 * SQLite ignores that pragma in a transaction, so the drop would cascade to the rows of other tables.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`: the script would do that.
 */
export async function rejectCascadingRebuild(session: SqlSession, script: string): Promise<void> {
	const code = withPlainNames(script, (name) => name);
	if (!/\bpragma\s+foreign_keys\s*=\s*(?:off|false|no|0)\b/i.test(code)) return;
	for (const [, table = ''] of code.matchAll(/\bdrop\s+table\s+(?:if\s+exists\s+)?([^;]+)/gi)) {
		const { rows } = await session.query(sql`
			select child.name from sqlite_schema as child join pragma_foreign_key_list(child.name) as key
			where child.type = 'table' and lower(key."table") = lower(${table.trim()})
				and key.on_delete in ('CASCADE', 'SET NULL', 'SET DEFAULT')`);
		if (rows.length === 0) continue;
		const message = `foreign keys cannot be turned off in a transaction, so dropping '${table.trim()}' would delete or change rows of '${rows[0]?.name}'. Remove the pragma, and save and restore those rows in the migration.`;
		throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
	}
}
