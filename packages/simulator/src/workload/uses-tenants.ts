import type { App } from 'flotilla';
import type { Sources } from '../recording/sources.ts';
import { importsFileLater } from './later-imports.ts';

const CURRENT_TENANT = /\b(?:current|require)Tenant\b/;
const NAMES_TENANT = /\btenant\b/;

/** Such as in `{ errors, principal }`, which only declares the variable. */
const SHORTHAND = String.raw`principal\s*[,}](?<=\{(?:[\w\s:]+,)*\s*principal\s*[,}])`;
const OTHER_PROPERTY = String.raw`[!?]?\.(?:subject|issuer|scopes|claims)\b`;
/** From here on, the principal may have any name. */
const PASSES_PRINCIPAL = new RegExp(
	String.raw`(?!${SHORTHAND})[pP]rincipal\b(?!${OTHER_PROPERTY})`,
);

/**
 * Whether the callers of an app have tenants. The platform keeps a `jobKey` apart by tenant, so with tenants that the app
 * does not expect, one caller would neither replace nor cancel the job of another, of a guest or of a schedule.
 *
 * The first call already needs its tenant, so this reads the code instead of watching the run. In doubt, callers have
 * tenants: without them, a leak would go unnoticed. `needsMadeUpTenants` drops the warnings that a wrong guess causes.
 */
export function usesTenants(app: App, sources: Sources): boolean {
	if (app.services.some(({ sharded }) => sharded !== undefined)) return true;
	// A file that is imported later cannot be searched.
	if (sources.has(CURRENT_TENANT) || importsFileLater(sources)) return true;
	return sources.has(NAMES_TENANT) && (!hasTenantField(app) || sources.has(PASSES_PRINCIPAL));
}

/** A client never chooses its tenant. So in an input the word may have another meaning, as it has for a landlord. */
function hasTenantField({ services }: App): boolean {
	return services
		.flatMap(({ contract }) => [...contract.operations.values()])
		.some(({ input }) => JSON.stringify(input?.json ?? {}).includes('"tenant":'));
}
