import type { Principal } from 'flotilla';
import { throwInvalidOptions } from '../rejections.ts';
import type { Grants } from './grants.ts';
import { changingPrincipals, restricted, type Verified, type Verifier } from './verifier.ts';
import type { OrganizationNames, VerifierRequest } from './verifier-request.ts';

/** How requests name an organization, and who belongs to it. */
export interface OrganizationsOptions extends OrganizationNames, Grants {
	/**
	 * Returns the scopes of a user's role in a tenant, which replace those of the credential; `undefined` if the user is no
	 * member. It is asked for each request, and once a minute for each open stream. If it rejects, the gateway responds with 503.
	 */
	readonly scopesIn: (
		user: Principal,
		tenant: string,
	) => readonly string[] | undefined | Promise<readonly string[] | undefined>;
}

/**
 * Lets the users of a verifier name one of their organizations in each request, which then has that tenant and the scopes of
 * their role. A credential that has a tenant keeps it, and its scopes. A request gets 403 unless its principal ends up in
 * the tenant that it names, whichever verifier of the gateway has accepted it.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an option is invalid.
 * @example
 * organizations(
 * 	{ subdomainOf: 'shop.example', scopesIn: ({ subject }, tenant) => members.scopes({ subject, tenant }) },
 * 	jwt({ issuer, audience }),
 * )
 */
export function organizations(options: OrganizationsOptions, verify: Verifier): Verifier {
	checkOptions(options);
	if (verify.organizations !== undefined) throwInvalidOptions('organizations() is used twice');
	const enter = async (user: Verified, request?: VerifierRequest): Promise<Verified> => {
		const tenant = user.tenant === undefined ? await request?.namedTenant() : undefined;
		if (tenant === undefined) return user;
		const { subject, issuer } = user;
		const scopes = await options.scopesIn({ subject, issuer, scopes: user.scopes }, tenant);
		if (scopes === undefined || scopes === null) return user;
		if (Array.isArray(scopes)) return { ...user, tenant, scopes };
		throw new TypeError('scopesIn must return a list of scopes, or undefined.');
	};
	const entering = Object.assign(changingPrincipals(verify, enter), { organizations: options });
	return restricted('organizations()', options, entering);
}

function checkOptions({ header, pathPrefix, subdomainOf, scopesIn }: OrganizationsOptions): void {
	if (typeof scopesIn !== 'function') throwInvalidOptions('organizations() needs scopesIn');
	const forms = [
		['header', header, /^[a-z][a-z0-9-]*$/i, 'X-Team-Id'],
		['pathPrefix', pathPrefix, /^(?:\/[\w~-]+)+$/, '/orgs'],
		['subdomainOf', subdomainOf, /^[a-z0-9-]+(?:\.[a-z0-9-]+)*$/, 'shop.example'],
	] as const;
	for (const [name, value, form, example] of forms) {
		if (value === undefined || form.test(value)) continue;
		throwInvalidOptions(`${name} of organizations() is '${value}', but must look like ${example}`);
	}
}
