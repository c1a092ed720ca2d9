/**
 * The routes and the verifier of a gateway in front of Better Auth, which may run in another process.
 *
 * @module
 */

import {
	type CustomRoute,
	granting,
	type OrganizationNames,
	organizations,
	type RouteHandler,
	route,
	type Verifier,
} from '@flotilla/gateway';
import type { Contract } from 'flotilla';
import type { Fleet } from 'flotilla/run';
import type { AuthCommands } from './contract.ts';
import { initOf, messageOf, SESSION_COOKIE } from './http-message.ts';
import { bodyBytes } from './limits.ts';

/** A contract that has `authCommands`. */
export type AuthContract = Contract<
	string,
	{ readonly version: number; readonly commands: AuthCommands }
>;

/**
 * Returns the routes of Better Auth, for the option `routes` of a gateway.
 *
 * @param options.basePath That of Better Auth. Default: `/api/auth`.
 */
export function authRoutes(
	identity: AuthContract,
	{ basePath = '/api/auth' }: { readonly basePath?: string } = {},
): CustomRoute[] {
	const handle: RouteHandler = async ({ request, address, fleet }) => {
		const { method, url } = request;
		const input = { ...(await messageOf(request)), method, url, address };
		const { status, ...message } = await fleet.client(identity).authRequest(input);
		const { headers, body } = initOf(message);
		// A guest's response may contain a new token.
		if (!headers.has('cache-control')) headers.set('cache-control', 'no-store');
		return new Response(body, { status, headers });
	};
	return ['GET', 'POST'].map((method) =>
		route(`${method} ${basePath}/*`, { auth: 'public', bodyBytes }, handle),
	);
}

/** The scopes of users, and the places where requests name an organization by its id or its slug. */
export interface AuthVerifierOptions extends Omit<OrganizationNames, 'tenantOf'> {
	/** The scopes of every user, in an organization too. Default: `['user']`. */
	readonly scopes?: readonly string[];
	/** The further scopes of each role of the plugin `organization`. Without this option, no request has a tenant. */
	readonly roles?: Readonly<Record<string, readonly string[]>>;
}

/**
 * Creates a verifier for the sessions of Better Auth, in its cookie or as signed bearer tokens. It asks the service for each
 * request. The issuer is the name of the service, the subject is the id of the user, and the tenant that of the organization.
 *
 * @example
 * auth: { verifier: (fleet) => authVerifier(fleet, Identity, { roles: { owner: ['member', 'billing'], member: ['member'] } }) }
 */
export function authVerifier(
	fleet: Fleet,
	identity: AuthContract,
	options: AuthVerifierOptions = {},
): Verifier {
	const { scopes = ['user'], roles, ...names } = options;
	const client = fleet.client(identity);
	const verify: Verifier = async (token) => {
		const { session } = await client.authSession({ token });
		return (
			session && {
				subject: session.userId,
				issuer: identity.name,
				scopes,
				expiresAtMs: session.expiresAtMs,
			}
		);
	};
	const users = Object.assign(verify, { cookieNames: [SESSION_COOKIE] });
	if (roles === undefined) {
		const [name] = Object.keys(names);
		if (name !== undefined) throw new TypeError(`authVerifier() needs roles beside ${name}.`);
		return granting({ tenants: [], scopes }, users);
	}
	const byRole = new Map(Object.entries(roles));
	return organizations(
		{
			...names,
			tenants: 'all',
			scopes: 'all',
			tenantOf: async (name) => (await client.authOrganization({ name })).id,
			async scopesIn({ subject: userId }, organizationId) {
				const { roles: held } = await client.authRoles({ userId, organizationId });
				return held && [...new Set([...scopes, ...held.flatMap((role) => byRole.get(role) ?? [])])];
			},
		},
		users,
	);
}
