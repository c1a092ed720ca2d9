import { sql } from '../../../database/statements/sql.ts';
import type { Database, Databases } from '../../../host/database.ts';
import type { Service } from '../../../service/service.ts';

/** Opens the database of a sharded service, and creates nothing. Returns `undefined` if it lacks the tables of shards. */
export async function openShard(
	{ contract: { name }, database: declaration }: Service,
	server: Databases,
	opened: AsyncDisposableStack,
): Promise<Database | undefined> {
	if ((await server.inspect?.(name, declaration))?.id === undefined) return undefined;
	const database = opened.adopt(
		await server.open(name, { directory: '', declaration, isTool: true }),
		(one) => one.close(),
	);
	const { rows } = await database.snapshot((session) =>
		session.query(sql`select 1 as found where to_regclass('flotilla_identity') is not null`),
	);
	return rows.length > 0 ? database : undefined;
}
