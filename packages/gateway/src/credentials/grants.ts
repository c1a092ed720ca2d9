import type { Principal } from 'flotilla';
import { throwInvalidOptions } from '../rejections.ts';

/** The tenants and scopes that an issuer of credentials may grant. Beside other issuers, it must state both. */
export interface Grants {
	/**
	 * The tenants that it may name; other credentials are invalid. So are those without a tenant, unless the list is empty
	 * or has `null`. Default for the only issuer: `'all'`.
	 */
	readonly tenants?: readonly (string | null)[] | 'all';
	/** The scopes that it may grant; others are dropped. Default for the only issuer: `'all'`. */
	readonly scopes?: readonly string[] | 'all';
}

/** Returns the part of a principal that its issuer may grant; `undefined` for one of another tenant. */
export type Restrict = <P extends Principal>(principal: P | undefined) => P | undefined;

/**
 * @param issuer Names the verifier in errors.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a member is neither a list nor `'all'`.
 */
export function restrictionOf(issuer: string, grants: Grants): Restrict {
	const [tenants, scopes] = (['tenants', 'scopes'] as const).map((name) => {
		const { [name]: list = 'all' } = grants;
		if (list === 'all') return undefined;
		const isItem = (one: unknown): boolean =>
			typeof one === 'string' || (one === null && name === 'tenants');
		if (Array.isArray(list) && list.every(isItem)) return new Set<string | null>(list);
		return throwInvalidOptions(`the ${name} of ${issuer} must be a list of strings, or 'all'`);
	});
	if (tenants?.size === 0) tenants.add(null);
	return (principal) => {
		// A caller without a tenant is not confined to one, so leaving the claim out must not be a way around the list.
		if (principal === undefined || tenants?.has(principal.tenant ?? null) === false)
			return undefined;
		if (scopes === undefined) return principal;
		return { ...principal, scopes: principal.scopes.filter((scope) => scopes.has(scope)) };
	};
}

/** Returns the member `unstated` of a verifier. */
export function unstatedBy(issuer: string, grants: Grants): readonly string[] {
	const missing = (['tenants', 'scopes'] as const).filter((name) => grants[name] === undefined);
	return missing.length === 0 ? [] : [`${issuer} lacks \`${missing.join('` and `')}\``];
}
