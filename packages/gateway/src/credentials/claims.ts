type Claims = Readonly<Record<string, unknown>>;

/** A value that a claim must have. */
export type ClaimValue = string | number | boolean;

/** The claims that a token must have. A claim that is a list must contain the value. */
export interface ClaimRules {
	/**
	 * The required `aud` of tokens, or several of which one suffices, because an issuer may have tokens for other systems, too.
	 * That of `sessions` is their issuer by default.
	 */
	readonly audience: string | readonly string[];
	/**
	 * The claim with the audience, such as `azp` for Clerk. Default: `aud`; for an access token of Cognito, which has
	 * `token_use: 'access'` and no `aud`, it is `client_id`.
	 */
	readonly audienceClaim?: string;
	/** Further required claims, each with its value, or with several of which one suffices. Dots in a name lead into objects. */
	readonly claims?: Readonly<Record<string, ClaimValue | readonly ClaimValue[]>>;
}

/**
 * Returns a function that checks the audience and the required claims of a token.
 *
 * @throws {TypeError} A required claim has no value.
 */
export function claimsCheck(rules: ClaimRules): (claims: Claims) => boolean {
	const audiences = [rules.audience].flat();
	const required = Object.entries(rules.claims ?? {}).map(([name, value]) => {
		const values = [value].flat();
		// An unset variable must not match the tokens without the claim.
		if (values.length > 0 && values.every(isValue)) return { name, values };
		throw new TypeError(`The required claim '${name}' of jwt() needs a value.`);
	});
	return (claims) =>
		hasOneOf(claimAt(claims, rules.audienceClaim ?? audienceClaimOf(claims)), audiences) &&
		required.every(({ name, values }) => hasOneOf(claimAt(claims, name), values));
}

/** Returns the claim with this name, or else the one at this path: `realm_access.roles`. */
export function claimAt(claims: Claims, name: string): unknown {
	// Names that are URLs contain dots.
	if (Object.hasOwn(claims, name)) return claims[name];
	return name.split('.').reduce<unknown>((outer, key) => {
		const has = typeof outer === 'object' && outer !== null && Object.hasOwn(outer, key);
		return has ? (outer as Claims)[key] : undefined;
	}, claims);
}

function audienceClaimOf({ aud, token_use: use }: Claims): string {
	return aud === undefined && use === 'access' ? 'client_id' : 'aud';
}

function hasOneOf(claim: unknown, values: readonly unknown[]): boolean {
	return [claim].flat().some((one) => values.includes(one));
}

function isValue(value: unknown): boolean {
	return value !== '' && ['string', 'number', 'boolean'].includes(typeof value);
}
