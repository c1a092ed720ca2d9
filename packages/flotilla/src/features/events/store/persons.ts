import { type Owner, storedId, tenantRequired } from '../../../context/tenant-ids.ts';
import type { LoggedType } from '../../../contract/compile-events.ts';
import {
	type IdKind,
	isOfAnyTenant,
	type TenantIds,
} from '../../../database/migrations/tenant-ids.ts';
import { sql } from '../../../database/statements/sql.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { SqlSession } from '../../../host/database.ts';
import { erasedSecret } from '../model/personal-fields.ts';

export const personIds: IdKind = {
	name: 'person',
	table: sql`flotilla_persons`,
	column: sql`person`,
};

/** An event that erases a person. */
export interface Erasure extends Pick<LoggedType, 'address' | 'allTenants'> {
	readonly person: string;
	readonly owner: Owner;
}

/**
 * Returns the stored ids that an erasure reaches.
 *
 * @throws {FlotillaError} `FLOTILLA_TENANT_REQUIRED`: the id has data both with a tenant and without one, and the event
 *   does not say whether that is one person.
 */
export async function reachOf(
	{ session, persons }: { readonly session: SqlSession; readonly persons: TenantIds },
	{ address, allTenants, person, owner: { tenant, isStated } }: Erasure,
): Promise<readonly string[]> {
	const plain = storedId(undefined, person);
	const { rows } = await session.query(sql`
		select person from flotilla_persons
		where (person = ${plain} or ${isOfAnyTenant(sql`person`, person)}) and secret <> ${erasedSecret}`);
	const living = rows.map((row) => String(row.person));
	if (allTenants) return [...new Set([plain, ...living])];
	const earlier = await persons.earlier(session, person);
	const isSure = isStated || allTenants === false;
	if (tenant === undefined) {
		const isOfTenant = earlier?.tenant !== undefined && !isStated;
		if (isOfTenant || (!isSure && living.some((one) => one !== plain)))
			throw tenantRequired(`A tenant has the person that ${address} was to erase`);
		return [plain];
	}
	if (earlier !== undefined && (earlier.tenant ?? tenant) === tenant) return [person];
	if (isSure || earlier !== undefined || !living.includes(plain)) return [storedId(tenant, person)];
	const message = `${address} erased nothing: its person also has data without a tenant. Declare the event with \`allTenants: true\` to erase an id everywhere, or \`false\` to leave that data.`;
	throw new FlotillaError('FLOTILLA_TENANT_REQUIRED', message);
}
