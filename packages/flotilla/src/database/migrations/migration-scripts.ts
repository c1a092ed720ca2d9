import type { Database, ScriptSession } from '../../host/database.ts';
import { sql } from '../statements/sql.ts';
import { withLocalSettings } from './local-settings.ts';
import { type Step, scriptOf } from './migration-steps.ts';
import type { MigrationWaits } from './migration-waits.ts';
import { enteringSchema, leavingSchema } from './service-schema.ts';
import type { ForeignKeyPlan } from './table-rebuild.ts';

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

/** Runs migrations in an open transaction. */
export interface ScriptRunner {
	run(step: Step): Promise<void>;
	/** Restores the settings of the transaction after the last one. */
	end(): Promise<void>;
}

/** On PostgreSQL, each migration takes two round trips. */
export async function scriptRunner(
	session: ScriptSession,
	database: Database,
	{ waits, foreignKeys }: { readonly waits: MigrationWaits; readonly foreignKeys: ForeignKeyPlan },
): Promise<ScriptRunner> {
	if (database.dialect === 'sqlite')
		return {
			run: (step) => foreignKeys.run(session, step),
			end: async () => {},
		};
	const { rows } = await session.query(
		sql`select pg_backend_pid() as pid, current_setting('search_path') as path`,
	);
	const pid = Number(rows[0]?.pid);
	/** Undoes the settings of the previous migration. In its own script, it would garble the error of an unclosed quote. */
	let leaving: readonly string[] = [];
	return {
		async run(step) {
			const { name, owner, schema } = step;
			const entering = schema === undefined ? [] : [enteringSchema(schema, 'transaction')];
			const timeout = `set local lock_timeout = ${waits.briefTimeoutMs}`;
			await session.script([...leaving, timeout, ...entering].join('; '));
			leaving = schema === undefined ? [] : [leavingSchema(String(rows[0]?.path))];
			const own = scriptOf(step, database);
			const script = owner === 'flotilla' ? own : `${withLocalSettings(own)}\n;${checkingDeferred}`;
			await waits.watch({ database, migration: name, pid }, () => session.script(script));
		},
		async end() {
			for (const script of leaving) await session.script(script);
		},
	};
}
