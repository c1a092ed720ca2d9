import type { Migration } from '../../../database/migrations/migration.ts';
import { storedIdInSql, tenantInSql } from '../../../database/migrations/tenant-ids.ts';
import type { Dialect } from '../../../host/database.ts';

/**
 * Streams and persons keep their ids, and are listed with their tenants: see `database/migrations/tenant-ids.ts`. Ordering keys get their
 * tenant, which no hash covers. The events of a stream keep one key, and so do those without a tenant and those of the only
 * tenant that has used their key. A parked key is parked for each of its tenants.
 */
export const tenantsMigration: Migration = {
	name: 'flotilla-0060-tenant-ids',
	compatible: false,
	sql: { sqlite: script('sqlite'), postgres: script('postgres') },
};

function script(dialect: Dialect): string {
	const tenant = tenantInSql(dialect, 'flotilla_log.context');
	const owners = (column: string): string => `(
	select id, case when min(tenant) = max(tenant) then min(tenant) end as tenant
	from (select ${column} as id, ${tenant} as tenant from flotilla_log
		where ${column} is not null and replace(context, '"tenant":', '') <> context) as events
	group by id) as owners`;
	const ownerOf = (kind: string, column: string): string =>
		`(select tenant from flotilla_earlier_ids where kind = '${kind}' and id = flotilla_log.${column})`;
	const key = storedIdInSql(
		`case when flotilla_log.stream is null then coalesce(${tenant}, ${ownerOf('key', 'ordering_key')})
			else ${ownerOf('stream', 'stream')} end`,
		'flotilla_log.ordering_key',
	);
	const waiting = `(
	select parked.*, ${key} as new_key, case when flotilla_log.position = parked.position then 1 else 0 end as is_first
	from flotilla_parked as parked join flotilla_log on flotilla_log.ordering_key = parked.ordering_key) as waiting`;
	return `
create table flotilla_earlier_ids (kind text not null, id text not null, tenant text, primary key (kind, id));
create index flotilla_earlier_ids_of_tenants on flotilla_earlier_ids (kind) where tenant is not null;
insert into flotilla_earlier_ids select 'stream', id, tenant from ${owners('stream')};
insert into flotilla_earlier_ids select 'stream', stream, null from flotilla_log where version = 1 on conflict do nothing;
insert into flotilla_earlier_ids select 'person', id, tenant from ${owners('person')};
insert into flotilla_earlier_ids select 'person', person, null from flotilla_persons where true on conflict do nothing;
insert into flotilla_earlier_ids select 'key', id, tenant from ${owners('ordering_key')};
insert into flotilla_parked (reader, ordering_key, key_hash, position, attempts, next_at_ms, error)
	select reader, new_key, max(key_hash), max(position), max(attempts * is_first), max(next_at_ms * is_first),
		max(case when is_first = 1 then error else '' end)
	from ${waiting} where new_key <> ordering_key group by reader, new_key on conflict do nothing;
update flotilla_log set ordering_key = ${key}
	where ordering_key in (select id from flotilla_earlier_ids where kind = 'key')
		or stream in (select id from flotilla_earlier_ids where kind = 'stream' and tenant is not null)
		or replace(ordering_key, '@tenant=', '') <> ordering_key;
update flotilla_missed set ordering_key = coalesce(
	(select ordering_key from flotilla_log where position = flotilla_missed.position), ordering_key);
update flotilla_parked set attempts = 0, next_at_ms = 0, error = ''
	where ordering_key in (select id from flotilla_earlier_ids where kind = 'key') and not exists (
		select 1 from flotilla_log where position = flotilla_parked.position and ordering_key = flotilla_parked.ordering_key);
delete from flotilla_earlier_ids where kind = 'key';
`;
}
