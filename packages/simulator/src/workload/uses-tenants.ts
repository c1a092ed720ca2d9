import type { Sources } from '../recording/sources.ts';

/** A line that is no comment, and has one of the names under which an app gets the tenant. */
const NAMES_TENANT = /^(?![\t ]*(?:\/\/|\/?\*)).*\b(?:currentTenant|tenant)\b/m;

/**
 * Whether the callers of an app have tenants. The platform keeps a `jobKey` apart by tenant, so with tenants that the app
 * does not expect, one caller would neither replace nor cancel the job of another, of a guest or of a schedule.
 *
 * The first call already needs its tenant, so this reads the code instead of watching the run.
 *
 * @param appUrls The modules of all versions of the app.
 */
export function usesTenants(sources: Sources, appUrls: readonly string[]): boolean {
	return sources.has(NAMES_TENANT, appUrls);
}
