import type { App } from 'flotilla';
import type { Sources } from '../recording/sources.ts';

/** Matches a piece of code, unless a comment precedes it in its line. */
function inCode(piece: string): RegExp {
	return new RegExp(String.raw`^(?![\t ]*/?\*)(?:(?!(?<!:)//).)*?(?:${piece})`, 'm');
}

/** A module that is imported later cannot be searched. */
const READS_TENANT = inCode(
	String.raw`\bcurrentTenant\b|[pP]rincipal[!?]?\.tenant\b|principal: \{[^}]*\btenant\b|\btenant\b[^{}]*\} = [\w.]*principal|\bimport\(`,
);
const NAMES_TENANT = inCode(String.raw`\btenant\b`);

/**
 * Whether the callers of an app have tenants. The platform keeps a `jobKey` apart by tenant, so with tenants that the app
 * does not expect, one caller would neither replace nor cancel the job of another, of a guest or of a schedule.
 *
 * The first call already needs its tenant, so this reads the code instead of watching the run.
 *
 * @param appUrls The modules of all versions of the app.
 */
export function usesTenants(app: App, sources: Sources, appUrls: readonly string[]): boolean {
	const signs = hasTenantField(app) ? [READS_TENANT] : [READS_TENANT, NAMES_TENANT];
	return appUrls.some((url) => signs.some((sign) => sources.has(sign, url)));
}

/** A client never chooses its tenant. So in an input the word has another meaning, as it has for a landlord. */
function hasTenantField({ services }: App): boolean {
	return services
		.flatMap(({ contract }) => [...contract.operations.values()])
		.some(({ input }) => JSON.stringify(input?.json ?? {}).includes('"tenant":'));
}
