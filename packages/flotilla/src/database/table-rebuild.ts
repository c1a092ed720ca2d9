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
	if (!turnsOffForeignKeys(script)) return session.script(script);
	const earlier = await cascadesOf(session);
	let part = '';
	for (const statement of withSemicolons(script)) {
		const table = /\bdrop\s+table\s+(?:if\s+exists\s+)?([^;]+)/i.exec(codeOf(statement))?.[1];
		if (table !== undefined) {
			// The statements so far may have added the cascade.
			await session.script(part);
			part = '';
			await rejectCascade(session, table.trim(), earlier);
		}
		part += statement;
	}
	await session.script(part);
}

function turnsOffForeignKeys(script: string): boolean {
	// Most scripts need not be parsed.
	if (!/foreign_keys/i.test(script)) return false;
	return /\bpragma\s+foreign_keys\s*=\s*(?:off|false|no|0)\b/i.test(codeOf(script));
}

function codeOf(text: string): string {
	return withPlainNames(text, (name) => name);
}

/** A foreign key by which deleting rows of `parent` changes those of `child`. */
interface Cascade {
	readonly child: string;
	readonly parent: string;
}

async function cascadesOf(session: ScriptSession): Promise<readonly Cascade[]> {
	const { rows } = await session.query(sql`
		select child.name as child, key."table" as parent
		from sqlite_schema as child join pragma_foreign_key_list(child.name) as key
		where child.type = 'table' and key.on_delete in ('CASCADE', 'SET NULL', 'SET DEFAULT')`);
	return rows.map(({ child, parent }) => ({ child: String(child), parent: String(parent) }));
}

/**
 * A cascade from before the script is rejected even without rows, so that a developer's empty database shows it.
 * One that the script has added is harmless without rows: Prisma creates new tables before it rebuilds others.
 */
async function rejectCascade(
	session: ScriptSession,
	table: string,
	earlier: readonly Cascade[],
): Promise<void> {
	for (const { child, parent } of await cascadesOf(session)) {
		if (parent.toLowerCase() !== table.toLowerCase()) continue;
		const isNew = !earlier.some((one) => one.child === child && one.parent === parent);
		if (isNew && (await isEmpty(session, child))) continue;
		const message = `foreign keys cannot be turned off in a transaction, so dropping '${table}' would delete or change rows of '${child}'. Remove the pragma, and save and restore those rows in the migration.`;
		throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
	}
}

async function isEmpty(session: ScriptSession, table: string): Promise<boolean> {
	const strings = [`select 1 from "${table.replaceAll('"', '""')}" limit 1`];
	return (await session.query({ strings, values: [] })).rows.length === 0;
}
