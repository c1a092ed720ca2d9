import { sql } from 'flotilla';
import type { Database } from 'flotilla/engine';
import { blockingMarks } from 'flotilla/internal';
import type { PlannedDatabase } from 'flotilla/internal/run';

/** The migration that sets a mark. In a plan, it also lets a tool open a database that has the mark. */
export function markOf(
	kind: keyof typeof blockingMarks,
): PlannedDatabase['plan']['platform'][number] & { readonly sql: string } {
	return { name: blockingMarks[kind].name, sql: 'select 1', compatible: false };
}

export function removeMarks(
	database: Database,
	kinds: readonly (keyof typeof blockingMarks)[],
): Promise<void> {
	return database.exclusive(async (session) => {
		for (const kind of kinds)
			await session.query(
				sql`delete from flotilla_migrations where name = ${blockingMarks[kind].name}`,
			);
	});
}
