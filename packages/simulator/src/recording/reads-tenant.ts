import type { Sources } from './sources.ts';

const CALLS_CURRENT_TENANT = /\b(?:current|require)Tenant\(/;
const TENANT_OF_PRINCIPAL = /\bprincipal[!?]?\.tenant\b/;

/** Whether it is no guess that the app has tenants. */
export function readsTenant(sources: Sources): boolean {
	return sources.has(CALLS_CURRENT_TENANT) || sources.has(TENANT_OF_PRINCIPAL);
}
