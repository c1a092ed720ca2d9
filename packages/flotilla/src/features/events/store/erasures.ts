import { storedId, tenantMark } from '../../../context/tenant-ids.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';

/** A person in the events of another service. */
interface PersonOfEmitter {
	readonly emitter: string;
	readonly tenant: string | undefined;
	readonly person: string;
}

/** Records in the database of a subscriber that it has seen an erasure. */
export async function recordErasure(
	session: SqlSession,
	{ emitter, tenant, person }: PersonOfEmitter,
	isForAllTenants: boolean,
): Promise<void> {
	const erased = isForAllTenants ? inAllTenants(person) : storedId(tenant, person);
	await session.query(sql`
		insert into flotilla_erased (emitter, person) values (${emitter}, ${erased})
		on conflict do nothing`);
}

export async function hasErasure(
	session: SqlSession,
	{ emitter, tenant, person }: PersonOfEmitter,
): Promise<boolean> {
	const { rows } = await session.query(sql`
		select 1 as found from flotilla_erased
		where emitter = ${emitter} and person in (${storedId(tenant, person)}, ${inAllTenants(person)})`);
	return rows.length > 0;
}

/** No tenant is stored as `%`. */
function inAllTenants(person: string): string {
	return `${person}${tenantMark}%`;
}
