import { FlotillaError } from '../errors/flotilla-error.ts';
import { isTenant, type Principal, tenantLengthMax } from './principal.ts';

/** Says whose id is meant. By default it is that of the tenant for which the code runs. */
export interface TenantOptions {
	/** Means the id of this tenant, 1 to 255 characters, as a webhook or a schedule must. Never take it from a user's input. */
	readonly tenant?: string | undefined;
	/** Means the id that all tenants share with the callers that have none. */
	readonly allTenants?: boolean | undefined;
}

/** The tenant whose ids some code means. */
export interface Owner {
	readonly tenant: string | undefined;
	/** Whether an option says so. Code that merely lacks a tenant may have meant the id of one. */
	readonly isStated: boolean;
}

/** The part of a `Context` that names its tenant. Pages import this file, and cannot import that type. */
interface Acting {
	readonly principal: Principal | undefined;
	readonly tenant?: string | undefined;
}

/** Part of the stored format. */
export const tenantMark = '@tenant=';

/**
 * An id as it is stored, and as operators see it: `order-1@tenant=acme`, or `order-1` without a tenant. No two pairs have the
 * same result, because the tenant contains no `@`, and an id that contains the mark gets one at its end too.
 */
export function storedId(tenant: string | undefined, id: string): string {
	if (tenant === undefined) return id.includes(tenantMark) ? `${id}${tenantMark}` : id;
	return `${id}${tenantMark}${tenant.replaceAll('%', '%25').replaceAll('@', '%40')}`;
}

/** The id that was given to `storedId`. */
export function givenId(stored: string): string {
	const at = stored.lastIndexOf(tenantMark);
	return at < 0 ? stored : stored.slice(0, at);
}

/** The tenant that was given to `storedId`. */
export function tenantOfId(stored: string): string | undefined {
	const at = stored.lastIndexOf(tenantMark);
	const escaped = at < 0 ? '' : stored.slice(at + tenantMark.length);
	return escaped === '' ? undefined : escaped.replaceAll('%40', '@').replaceAll('%25', '%');
}

/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: the options are invalid. */
export function ownerOf(
	context: Acting | undefined,
	{ tenant, allTenants = false }: TenantOptions = {},
): Owner {
	const problem = problemOf(tenant, allTenants);
	if (problem !== undefined) {
		throw new FlotillaError('FLOTILLA_INPUT_INVALID', `The option ${problem}.`, { effect: 'none' });
	}
	if (allTenants || tenant !== undefined) return { tenant, isStated: true };
	return { tenant: context?.principal?.tenant ?? context?.tenant, isStated: false };
}

function problemOf(tenant: unknown, allTenants: unknown): string | undefined {
	if (typeof allTenants !== 'boolean') return '`allTenants` must be true or false';
	if (tenant === undefined) return undefined;
	if (!isTenant(tenant)) return `\`tenant\` must be a string of 1 to ${tenantLengthMax} characters`;
	return allTenants ? '`tenant` cannot be used with `allTenants`' : undefined;
}

/** Whether code has no tenant, and has not said that it means none. */
export function isUnstated({ tenant, isStated }: Owner): boolean {
	return tenant === undefined && !isStated;
}

/** The principal of work that a service does for a tenant of its own choice. */
export function servicePrincipal(service: string, tenant: string): Principal {
	return { issuer: 'flotilla', subject: service, tenant, scopes: [] };
}

/** The principal of the work that a context causes for an owner. The caller of one tenant has no rights in another. */
export function principalFor(
	{ principal }: Acting,
	{ tenant }: Owner,
	service: string,
): Principal | undefined {
	const isOwn = tenant === undefined || tenant === principal?.tenant;
	return isOwn ? principal : servicePrincipal(service, tenant);
}

/** @param finding Begins the message: `A tenant has the saga 'order-1'`. */
export function tenantRequired(finding: string): FlotillaError {
	const message = `${finding}, but this code runs for no tenant.`;
	return new FlotillaError('FLOTILLA_TENANT_REQUIRED', message);
}
