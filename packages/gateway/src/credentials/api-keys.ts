import { type Grants, restrictionOf, unstatedBy } from './grants.ts';
import type { Verified, Verifier } from './verifier.ts';

/** The place where API keys are kept, and what they may grant. */
export interface ApiKeysOptions extends Grants {
	/**
	 * Returns the principal of an API key by its digest: the SHA-256 as 64 hexadecimal digits, so that the place
	 * holds no secrets. Returns `undefined` for a key that is unknown or withdrawn. It is asked for each request,
	 * and once a minute for each open stream.
	 */
	readonly find: (digest: string) => Promise<Verified | undefined>;
}

/**
 * Creates a verifier for API keys, which clients send as `X-API-Key`.
 *
 * @example
 * apiKeys({ find: (digest) => fleet.client(Keys).find({ digest }) })
 */
export function apiKeys({ find, ...grants }: ApiKeysOptions): Verifier {
	const restrict = restrictionOf('apiKeys()', grants);
	return Object.assign(async () => undefined, {
		apiKey: async (digest: string) => restrict(await find(digest)),
		unstated: unstatedBy('apiKeys()', grants),
	});
}
