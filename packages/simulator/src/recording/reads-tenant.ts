import { inCode } from './in-code.ts';
import type { Sources } from './sources.ts';

const CURRENT_TENANT = inCode(String.raw`\bcurrentTenant\b`);
const TENANT_OF_PRINCIPAL = inCode(String.raw`\bprincipal[!?]?\.tenant\b`);

/** Whether it is no guess that the app has tenants. */
export function readsTenant(sources: Sources): boolean {
	return sources.has(CURRENT_TENANT) || sources.has(TENANT_OF_PRINCIPAL);
}
