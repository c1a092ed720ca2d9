import { hash } from 'node:crypto';
import { fixedLimits } from '../limits.ts';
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
	/**
	 * Also takes bearer tokens that begin with this text as keys, such as `sk_`. With `''`, `find` is asked for every token that
	 * no earlier verifier has accepted. Default: no token is a key.
	 */
	readonly bearerPrefix?: string;
}

/**
 * Creates a verifier for API keys, which clients send as `X-API-Key`, or with `bearerPrefix` as bearer tokens.
 *
 * @example
 * apiKeys({ find: (digest) => fleet.client(Keys).find({ digest }) })
 */
export function apiKeys({ find, bearerPrefix, ...grants }: ApiKeysOptions): Verifier {
	const restrict = restrictionOf('apiKeys()', grants);
	const apiKey = async (digest: string) => restrict(await find(digest));
	const verify = async (token: string): Promise<Verified | undefined> => {
		if (bearerPrefix === undefined || !token.startsWith(bearerPrefix)) return undefined;
		const apiKeyDigest = digestOfKey(token);
		if (apiKeyDigest === undefined) return undefined;
		const verified = await apiKey(apiKeyDigest);
		return verified && !hasExpired(verified) ? { ...verified, apiKeyDigest } : undefined;
	};
	return Object.assign(verify, { apiKey, unstated: unstatedBy('apiKeys()', grants) });
}

/** Returns the digest of an API key; `undefined` if it is malformed. */
export function digestOfKey(key: string): string | undefined {
	const isKey = /^[\x21-\x7e]+$/.test(key) && key.length <= fixedLimits.apiKeyLength;
	return isKey ? hash('sha256', key) : undefined;
}

export function hasExpired({ expiresAtMs = Infinity }: Verified): boolean {
	return expiresAtMs <= Date.now();
}
