import type { AutocommitSession, Database, Dialect } from '../../host/database.ts';
import { createdIndex, type PlacedName, shown, statementsIn } from '../../sql/ddl.ts';
import type { ScriptStatement } from '../../sql/script.ts';
import { beginsWith, hasPhrase } from '../../sql/tokens.ts';
import { sql } from '../statements/sql.ts';
import type { MigrationWaits } from './migration-waits.ts';
import { enteringSchema } from './service-schema.ts';

const LOCK_POLL_INTERVAL_MS = 250;

/** Returns a statement about an index that would fail if the migration ran again after a crash. */
export function unrepeatableStatement(text: string, dialect: Dialect): string | undefined {
	const found = statementsIn(text, dialect).find(
		({ tokens }) =>
			beginsWith(tokens, 'create|drop unique? index') &&
			!beginsWith(tokens, 'drop index concurrently? if exists') &&
			!(
				beginsWith(tokens, 'create unique? index concurrently? if not exists') &&
				createdIndex(tokens)?.index
			),
	);
	return found && shown(found);
}

export interface NonTransactionalMigration {
	readonly database: Database;
	readonly openSession: () => Promise<AutocommitSession>;
	readonly name: string;
	readonly sql: string;
	/** The schema that is first on its search path. Default: that of the platform. */
	readonly schema: string | undefined;
	readonly isPending: () => Promise<boolean>;
	readonly record: () => Promise<void>;
}

/** Runs the statements of a migration one by one on PostgreSQL, unless another process has done it in the meantime. */
export async function runNonTransactional(
	migration: NonTransactionalMigration,
	waits: MigrationWaits,
): Promise<void> {
	const { database, schema } = migration;
	const statements = statementsIn(migration.sql, 'postgres');
	try {
		await withLock(migration, waits, async (session, pid) => {
			if (!(await migration.isPending())) return;
			if (schema !== undefined) await session.run(enteringSchema(schema, 'session'));
			for (const statement of statements) {
				const isPatient = hasPhrase(statement.tokens, 'concurrently');
				const timeoutMs = isPatient ? waits.patientTimeoutMs : waits.briefTimeoutMs;
				await session.run(`set lock_timeout = ${timeoutMs}`);
				await waits.watch({ database, migration: migration.name, pid }, async () => {
					await dropInvalidIndex(database, session, statement);
					await session.run(statement.text);
				});
			}
			await migration.record();
		});
	} catch (error) {
		// An invalid index slows writes down, and may reject them. If it cannot be dropped now, the next run does it.
		await withLock(migration, waits, async (session) => {
			await session.run(`set lock_timeout = ${waits.briefTimeoutMs}`);
			for (const statement of statements) await dropInvalidIndex(database, session, statement);
		}).catch(() => {});
		throw error;
	}
}

/** Polls for the lock: a statement that waited for it would hold a snapshot, for which the index build waits in turn. */
async function withLock(
	{ openSession }: NonTransactionalMigration,
	waits: MigrationWaits,
	work: (session: AutocommitSession, pid: number) => Promise<void>,
): Promise<void> {
	const session = await openSession();
	try {
		for (;;) {
			const { rows } = await session.run(`select pg_backend_pid() as pid,
				pg_try_advisory_lock(hashtext('flotilla migration'), 'flotilla_migrations'::regclass::oid::int) as is_locked`);
			if (rows[0]?.is_locked) return await work(session, Number(rows[0].pid));
			await waits.delay(LOCK_POLL_INTERVAL_MS);
		}
	} finally {
		await session.close();
	}
}

/** A concurrent build that has failed leaves an invalid index, which `if not exists` would accept. */
async function dropInvalidIndex(
	database: Database,
	session: AutocommitSession,
	statement: ScriptStatement,
): Promise<void> {
	const { index, table } = createdIndex(statement.tokens) ?? {};
	if (index === undefined || table === undefined) return;
	const written = ({ at, next }: PlacedName): string =>
		shown({ ...statement, tokens: statement.tokens.slice(at, next) });
	const query = sql`
		select indexrelid::regclass::text as name from pg_index join pg_class on oid = indexrelid
		where indrelid = to_regclass(${written(table)}) and relname = (parse_ident(${written(index)}))[1]::name
			and relkind = 'i' and not indisvalid`;
	const { rows } = await database.snapshot((snapshot) => snapshot.query(query));
	for (const { name } of rows) await session.run(`drop index concurrently ${name}`);
}
