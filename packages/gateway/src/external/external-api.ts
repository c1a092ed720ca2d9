import { type Contract, type ExternalApi, FlotillaError } from 'flotilla';
import { checkHttp, checkUnions, rejectUnknownOptions } from 'flotilla/internal';
import { z } from 'zod';
import type { ExternalApiOptions, ExternalSettings } from './options.ts';

export const Url: z.ZodURL = z
	.url({ protocol: /^https?$/ })
	.regex(/^[^@?#]+$/, 'Expected a URL without credentials, query and fragment');
const Token = z.string().regex(/^[ -~]+$/, 'Expected printable ASCII');

/**
 * Declares that a contract stands for an external server. List the result among the services of the app, and the contract in
 * `needs`. The gateway does not serve its operations.
 *
 * It has the settings `url` and `token`: for the contract `github`, the variables `GITHUB_URL` and `GITHUB_TOKEN`. The token goes
 * where `credentials` of the contract says. The principal of a call is not passed on.
 *
 * Calls reject with a declared error, `FLOTILLA_EXTERNAL_REJECTED`, `FLOTILLA_EXTERNAL_FAILED`, `FLOTILLA_OUTPUT_INVALID`, or an
 * error of a deadline, the circuit breaker or the bulkhead.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an option is unknown; `FLOTILLA_SERVICE_INVALID`: the contract has events;
 *   `FLOTILLA_CONTRACT_INVALID`: a binding is invalid, or a union would drop a field.
 * @example
 * export default app('triage', [triage, externalApi(GitHub, { url: 'https://api.github.com' })]);
 */
export function externalApi(contract: Contract, options: ExternalApiOptions = {}): ExternalApi {
	const known = {
		url: true,
		protocol: true,
		headers: true,
		concurrency: true,
		retries: true,
		attemptTimeoutMs: true,
		responseBytes: true,
	} as const;
	rejectUnknownOptions('externalApi', options, known);
	if (contract.events.size > 0) {
		const message = `The contract '${contract.name}' has events, which an external API cannot deliver. Use an inbound connector for them.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
	checkUnions(contract);
	for (const operation of contract.operations.values()) {
		if (operation.http !== undefined) checkHttp(operation, operation.http);
	}
	return {
		'~flotilla': 'external-api',
		contract,
		settings: z.object({
			url: options.url === undefined ? Url : Url.prefault(options.url),
			token: Token.optional(),
		}),
		resilience: options,
		open: async (settings: ExternalSettings) =>
			(await import('./open-client.ts')).openClient(contract, options, settings),
	};
}
