import type { Contract } from 'flotilla';
import { basePathOf } from 'flotilla/internal/commands';
import type { Settings } from '../config/config.ts';

/** The addresses of a gateway. */
export interface GatewayAddresses {
	readonly url: string;
	/** `/v1`, for each major version with HTTP operations. */
	readonly apiPaths: readonly string[];
	/** Whether the gateway serves the API page. */
	readonly hasDocs: boolean;
	readonly consoleUrl?: string | undefined;
}

/** Returns the addresses of an app. */
export function gatewayAddresses(
	url: string,
	contracts: readonly Contract[],
	{ docs }: Settings,
): GatewayAddresses {
	return {
		url,
		apiPaths: apiPaths(contracts),
		hasDocs: docs !== false,
	};
}

function apiPaths(contracts: readonly Contract[]): readonly string[] {
	const paths = contracts
		.filter(({ operations }) => operations.values().some(({ http }) => http !== undefined))
		.toSorted((one, other) => one.version - other.version)
		.map(({ definition, version }) => basePathOf(definition.http ?? {}, version));
	return [...new Set(paths)];
}

/** Formats the addresses of a gateway, one per line. */
export function addressLines({ url, apiPaths, hasDocs, consoleUrl }: GatewayAddresses): string {
	return [
		...apiPaths.map((path) => `  API      ${url}${path}`),
		...(hasDocs ? [`  Docs     ${url}/docs`] : []),
		`  OpenAPI  ${url}/openapi.json`,
		`  Health   ${url}/health/ready`,
		...(consoleUrl === undefined ? [] : [`  Console  ${consoleUrl}`]),
	].join('\n');
}
