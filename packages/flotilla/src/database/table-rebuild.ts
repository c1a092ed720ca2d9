import { FlotillaError } from '../errors/flotilla-error.ts';
import type { ScriptSession } from '../host/database.ts';
import { withPlainNames, withSemicolons } from './portable-sql.ts';
import { sql } from './sql.ts';

/**
 * Runs a script on SQLite. To change a table there, drizzle-kit and Prisma turn foreign keys off, copy the table, and drop the original.
 * SQLite ignores that pragma in a transaction, so the drop would cascade to the rows of other tables.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`: the script would do that. Its transaction must roll back.
 */
export async function runWithoutCascades(session: ScriptSession, script: string): Promise<void> {
	if (!/\bpragma\s+foreign_keys\s*=\s*(?:off|false|no|0)\b/i.test(codeOf(script)))
		return session.script(script);
	let part = '';
	for (const statement of withSemicolons(script)) {
		const table = /\bdrop\s+table\s+(?:if\s+exists\s+)?([^;]+)/i.exec(codeOf(statement))?.[1];
		if (table !== undefined) {
			// The statements so far may have added the cascade.
			await session.script(part);
			part = '';
			await rejectCascade(session, table.trim());
		}
		part += statement;
	}
	await session.script(part);
}

function codeOf(text: string): string {
	return withPlainNames(text, (name) => name);
}

async function rejectCascade(session: ScriptSession, table: string): Promise<void> {
	const { rows } = await session.query(sql`
		select child.name from sqlite_schema as child join pragma_foreign_key_list(child.name) as key
		where child.type = 'table' and lower(key."table") = lower(${table})
			and key.on_delete in ('CASCADE', 'SET NULL', 'SET DEFAULT')`);
	if (rows.length === 0) return;
	const message = `foreign keys cannot be turned off in a transaction, so dropping '${table}' would delete or change rows of '${rows[0]?.name}'. Remove the pragma, and save and restore those rows in the migration.`;
	throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
}
