import { isNativeError } from 'node:util/types';
import type { BetterAuthOptions } from 'better-auth';
import { getCookies } from 'better-auth/cookies';
import { FlotillaError } from 'flotilla';
import type { FeatureParts } from 'flotilla/feature';
import { cryptographyOfCalls } from 'flotilla/internal';
import { SESSION_COOKIE } from './http-message.ts';

/** The header in which Better Auth gets the address of the client. The service overwrites that of a request. */
export const ADDRESS_HEADER = 'flotilla-client-address';

/** The options of Better Auth, without those for its storage. */
export interface AuthOptions extends Omit<BetterAuthOptions, 'database' | 'secondaryStorage'> {
	/** Signs the cookies: at least 32 random characters, the same in all instances. */
	readonly secret: string;
	/** The public origin of the gateway, such as `https://shop.example`. */
	readonly baseURL: NonNullable<BetterAuthOptions['baseURL']>;
}

/**
 * Adds the defaults of a service. They do not depend on `NODE_ENV`, as those of Better Auth do.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: an option cannot work in a service.
 */
export function completeOptions(
	given: AuthOptions,
	service: string,
	{ host, telemetry }: FeatureParts,
): BetterAuthOptions {
	const { advanced, emailAndPassword } = given;
	const crypto = cryptographyOfCalls(host.crypto);
	const options: BetterAuthOptions = {
		telemetry: { enabled: false },
		...given,
		logger: {
			log(level, message, ...causes: unknown[]) {
				// Its other arguments may be rows with tokens.
				const error = causes.find((cause) => isNativeError(cause))?.message;
				telemetry.log(level, 'Better Auth', { service, text: String(message), error });
			},
			...given.logger,
		},
		// The platform logs an unexpected error, and tells the client whether a retry can help.
		onAPIError: { throw: given.onAPIError?.onError === undefined, ...given.onAPIError },
		// In memory, each instance would grant its own guesses.
		rateLimit: { enabled: true, storage: 'database', ...given.rateLimit },
		...(emailAndPassword && {
			emailAndPassword: {
				password: {
					hash: (password) => crypto.hashPassword(password),
					verify: ({ password, hash }) => crypto.verifyPassword(password, hash),
				},
				...emailAndPassword,
			},
		}),
		advanced: {
			useSecureCookies: true,
			disableOriginCheck: false,
			...advanced,
			ipAddress: { ...advanced?.ipAddress, ipAddressHeaders: [ADDRESS_HEADER], trustedProxies: [] },
			database: { ...advanced?.database, validateSchema: false },
		},
	};
	const problem = problemOf(options);
	if (problem === undefined) return options;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', `betterAuth() of '${service}' ${problem}.`);
}

function problemOf(options: BetterAuthOptions): string | undefined {
	const { secret, baseURL, database, secondaryStorage, advanced } = options;
	if (typeof secret !== 'string' || secret.length < 32)
		return 'needs a secret of at least 32 characters';
	if (!baseURL) return 'needs a baseURL';
	if (database !== undefined || secondaryStorage !== undefined)
		return 'keeps its data in the database of the service. Remove database and secondaryStorage';
	const { generateId, joins } = advanced?.database ?? {};
	if (generateId === false || generateId === 'serial')
		return 'needs ids that are not made by the database';
	if (joins) return 'does not support advanced.database.joins';
	if (getCookies(options).sessionToken.name !== SESSION_COOKIE)
		return `must keep the name ${SESSION_COOKIE}, under which the gateway reads the cookie`;
	return undefined;
}
