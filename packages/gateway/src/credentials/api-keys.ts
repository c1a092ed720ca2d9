import type { Verified, Verifier } from './verifier.ts';

/** The place where API keys are kept. */
export interface ApiKeysOptions {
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
export function apiKeys({ find }: ApiKeysOptions): Verifier {
	return Object.assign(async () => undefined, { apiKey: find });
}
