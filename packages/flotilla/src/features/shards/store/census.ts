// Before a second shard takes tenants, the map must have all those that the first one had before the service was sharded.

import { isTenant } from '../../../context/principal.ts';
import { tenantOfId } from '../../../context/tenant-ids.ts';
import { tenantInSql } from '../../../database/migrations/tenant-ids.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { Dialect, ScriptSession, SqlSession } from '../../../host/database.ts';
import { homeShard } from '../../../host/registry.ts';
import type { TenantTable } from '../model/table-rules.ts';
import { pagesOf, quoted, sourceOf } from './sql-text.ts';

/** Reads the tenants that have rows, records, events, jobs or sagas. Check `problemsOfPolicies` first. */
export async function findTenants(
	session: ScriptSession,
	tables: readonly TenantTable[],
	dialect: Dialect,
): Promise<readonly string[]> {
	const found = new Set<string>();
	const add = async (item: string, from: string, tenantOf = (value: string): unknown => value) => {
		const query = `select item from (select distinct cast(${item} as text) as item from ${from}) as items where item is not null`;
		for await (const page of pagesOf(session, query, dialect))
			for (const tenant of page.map(tenantOf)) if (isTenant(tenant)) found.add(tenant);
	};
	for (const table of tables) await add(quoted(table.column), sourceOf(table, dialect));
	for (const table of ['flotilla_log', 'flotilla_jobs'])
		await add(tenantInSql(dialect, 'context'), table);
	await add('id', 'flotilla_sagas', tenantOfId);
	await add('tenant', 'flotilla_once');
	await add('scope', 'flotilla_once where tenant is null', tenantOfScope);
	return [...found];
}

/** The tenant in the scope of an idempotency record. Those of events and of stored work name none. */
export function tenantOfScope(scope: string): string | undefined {
	return scope.startsWith('call ') ? JSON.parse(scope.slice(scope.indexOf('[')))[2] : undefined;
}

/** Opens the gates of the tenants that the map has put on the home shard, and that have never moved. */
export async function adoptPlaced(session: SqlSession): Promise<void> {
	await session.query(sql`
		insert into flotilla_tenants (name, state, version)
		select tenant, 'open', 0 from flotilla_placements where shard = ${homeShard} and version = 0
		on conflict (name) do nothing`);
}

/** Finds an unfinished saga whose id has no tenant. No shard could be its own. */
export async function findSharedSaga(session: SqlSession): Promise<string | undefined> {
	const { rows } = await session.query(sql`
		select id from flotilla_sagas where state in ('running', 'waiting', 'compensating', 'failed')
			and (replace(id, '@tenant=', '') = id or substr(id, length(id) - 7) = '@tenant=') limit 1`);
	return rows[0] && String(rows[0].id);
}
