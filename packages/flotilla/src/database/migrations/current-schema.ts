import type { Dialect } from '../../host/database.ts';
import type { CurrentSchema, Migration, PlatformMigration } from './migration.ts';
import type { Step } from './migration-steps.ts';

/** The type of a key that the database numbers. */
export const identityKey: Readonly<Record<Dialect, string>> = {
	sqlite: 'integer primary key autoincrement',
	postgres: 'bigint generated always as identity primary key',
};

/**
 * Gives a list of the platform's migrations a shortcut: a new database runs `script` instead, and records them all.
 * Unlike a migration, the script has no checksum. Edit it with each migration that joins the list.
 */
export function withSchema(
	script: (dialect: Dialect) => string,
	migrations: readonly Migration[],
): readonly PlatformMigration[] {
	const result: CurrentSchema = { script, migrationCount: migrations.length };
	return migrations.map((migration) => ({ ...migration, result }));
}

/** The scripts for a new database. A restore of an older snapshot has only a part of a list, and so repeats its history. */
export function withoutHistory(steps: readonly Step[]): readonly Step[] {
	const lists = Map.groupBy(steps, ({ result }) => result);
	return steps.flatMap((step) => {
		const { result, dialect } = step;
		const list = lists.get(result) ?? [];
		if (result?.migrationCount !== list.length) return step;
		return step === list[0] ? { ...step, sql: result.script(dialect), portable: false } : [];
	});
}
