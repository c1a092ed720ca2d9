import type { App } from 'flotilla';
import type { Sources } from '../recording/sources.ts';
import { importsFileLater } from './later-imports.ts';

/** Matches a piece of code, unless a comment precedes it in its line. */
function inCode(piece: string): RegExp {
	return new RegExp(String.raw`^(?![\t ]*/?\*)(?:(?!(?<!:)//).)*?(?:${piece})`, 'm');
}

const READS_TENANT = inCode(
	String.raw`\bcurrentTenant\b|(?:[pP]rincipal|\bcaller|\bactor)[!?]?\.tenant\b|principal: \{[^}]*\btenant\b|\btenant\b[^{}]*\} = [\w.]*principal`,
);
/** A parameter of that type, under any name. */
const READS_FROM_PARAMETER =
	/\b(\w+)\??: Principal\b[\s\S]*?\b\1[!?]?\.tenant\b|\btenant\b[^{}]*\}: Principal\b/;
const NAMES_TENANT = inCode(String.raw`\btenant\b`);

/**
 * Whether the callers of an app have tenants. The platform keeps a `jobKey` apart by tenant, so with tenants that the app
 * does not expect, one caller would neither replace nor cancel the job of another, of a guest or of a schedule.
 *
 * The first call already needs its tenant, so this reads the code instead of watching the run.
 */
export function usesTenants(app: App, sources: Sources): boolean {
	const signs = [
		READS_TENANT,
		READS_FROM_PARAMETER,
		...(hasTenantField(app) ? [] : [NAMES_TENANT]),
	];
	// A file that is imported later cannot be searched.
	return signs.some((sign) => sources.has(sign)) || importsFileLater(sources);
}

/** A client never chooses its tenant. So in an input the word has another meaning, as it has for a landlord. */
function hasTenantField({ services }: App): boolean {
	return services
		.flatMap(({ contract }) => [...contract.operations.values()])
		.some(({ input }) => JSON.stringify(input?.json ?? {}).includes('"tenant":'));
}
