import type { Database, ScriptSession } from '../host/database.ts';
import { withLocalSettings } from './local-settings.ts';
import { type Step, scriptOf } from './migration-steps.ts';
import type { MigrationWaits } from './migration-waits.ts';
import { enteringSchema, leavingSchema } from './service-schema.ts';
import { sql } from './sql.ts';
import { runWithoutCascades } from './table-rebuild.ts';

/**
 * Checks deferred constraints as the COMMIT of a migration would: the next one cannot alter a table whose checks are pending.
 * It names them, because `all` would also change the constraints of later migrations.
 */
const checkingDeferred = `do $$
declare
	name text;
begin
	for name in
		with used as (select relation from pg_locks where pid = pg_backend_pid())
		select format('%s.%I', connamespace::regnamespace, conname) from pg_constraint
		group by connamespace, conname
		having bool_and(condeferred) and bool_or(conrelid in (table used) or confrelid in (table used))
			and has_schema_privilege(connamespace, 'usage')
	loop
		execute format('set constraints %1$s immediate; set constraints %1$s deferred', name);
	end loop;
end $$`;

/** Returns a function that runs a migration in the open transaction. On PostgreSQL, each takes two round trips. */
export async function scriptRunner(
	session: ScriptSession,
	database: Database,
	waits: MigrationWaits,
): Promise<(step: Step) => Promise<void>> {
	if (database.dialect === 'sqlite')
		return (step) => runWithoutCascades(session, scriptOf(step, database));
	const { rows } = await session.query(
		sql`select pg_backend_pid() as pid, current_setting('search_path') as path`,
	);
	const pid = Number(rows[0]?.pid);
	const path = String(rows[0]?.path);
	return async (step) => {
		const { name, owner, schema } = step;
		const script = scriptOf(step, database);
		const before = [`set local lock_timeout = ${waits.briefTimeoutMs}`];
		const parts = owner === 'flotilla' ? [script] : [withLocalSettings(script), checkingDeferred];
		if (schema !== undefined) {
			before.push(enteringSchema(schema, 'transaction'));
			parts.push(leavingSchema(path));
		}
		// Apart from the migration, so that `pg_stat_activity` shows the beginning of that.
		await session.script(before.join('; '));
		await waits.watch({ database, migration: name, pid }, () => session.script(parts.join('\n;')));
	};
}
